/**
 * The listeners of one event. Adding a listener never displaces another, so the order in which the
 * parts of a server are constructed does not decide which of them are notified.
 */
export class Listeners<Event> {
  readonly #listeners: ((event: Event) => void)[] = [];

  add(listener: (event: Event) => void): void {
    this.#listeners.push(listener);
  }

  notify(event: Event): void {
    const listeners = this.#listeners;
    for (let i = 0; i < listeners.length; i++) listeners[i](event);
  }
}
