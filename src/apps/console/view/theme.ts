/** Selects the light or dark theme. The system setting applies until the user chooses a theme. */

const key = 'theme';
const darkSystem = matchMedia('(prefers-color-scheme: dark)');

export type Theme = 'light' | 'dark';

export function theme(): Theme {
  const chosen = localStorage.getItem(key);
  if (chosen === 'light' || chosen === 'dark') return chosen;
  return darkSystem.matches ? 'dark' : 'light';
}

export function showTheme(): void {
  document.documentElement.dataset.theme = theme();
  darkSystem.onchange = showTheme;
}

export function chooseTheme(chosen: Theme): void {
  localStorage.setItem(key, chosen);
  showTheme();
}
