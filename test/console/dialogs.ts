/** Operates the console's buttons and dialogs. */
import type { Locator } from 'playwright-core';
import { quoteText } from '../../src/common/base/words.ts';
import type { Page } from './browser.ts';

export function press(within: Page | Locator, name: string | RegExp): Promise<void> {
  return within.getByRole('button', { name, exact: true }).click();
}

/** Types byte strings into the fields of the open dialog, with escape sequences. */
export async function fill(page: Page, values: Readonly<Record<string, string>>): Promise<void> {
  for (const [name, bytes] of Object.entries(values)) {
    const has = page.getByRole('textbox', { name });
    const field = page.getByRole('dialog').locator('.field', { has });
    await field.getByRole('checkbox').check();
    await field.getByRole('textbox').fill(quoteText(bytes).slice(1, -1));
  }
}

/** Presses a button of the open dialog. Returns its error and cancels it, or '' if it closes. */
export async function confirm(page: Page, name: string): Promise<string> {
  const dialog = page.getByRole('dialog');
  await press(dialog, name);
  await page.locator('dialog [role=alert]:not(:empty), body:not(:has(dialog))').waitFor();
  const [error = ''] = await dialog.getByRole('alert').allTextContents();
  if (error !== '') await press(dialog, 'Cancel');
  return error;
}

export function openElement(page: Page, text: string): Promise<void> {
  const rows = page.getByRole('table', { name: 'Elements' }).getByRole('row');
  return rows.filter({ hasText: text }).getByRole('button').first().click();
}
