/** Operates the dashboard in a tab of Chromium, by the roles and labels that a user sees. */

import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import type { Browser, BrowserContextOptions, Locator, Page } from 'playwright-core';

/** A name or value that must stay text. */
export const MARKUP = '<img src=x onerror=alert(1)>';
const TIMEOUT_MS = 90_000;
const POLL_MS = 200;

/** The part of the DOM's type that is needed, as the tests are compiled without the DOM. */
interface TableRow {
  readonly cells: ArrayLike<{ readonly textContent: string }>;
}

export class DashboardPage {
  readonly page: Page;
  /** Script errors, violations of the Content Security Policy, and requests to other servers. */
  readonly #faults: string[] = [];

  private constructor(page: Page, origin: string) {
    this.page = page;
    const faults = this.#faults;
    page.setDefaultTimeout(TIMEOUT_MS);
    page.on('pageerror', (error) => faults.push(error.message));
    page.on('console', (message) => /Content.Security.Policy/i.test(message.text()) && faults.push(message.text()));
    page.on('request', (request) => new URL(request.url()).origin === origin || faults.push(request.url()));
  }

  /** The tab has storage of its own, and closes with the browser. */
  static async open(browser: Browser, url: string, options: BrowserContextOptions = {}): Promise<DashboardPage> {
    const page = await browser.newPage({ viewport: { width: 1280, height: 900 }, colorScheme: 'light', ...options });
    const dashboard = new DashboardPage(page, new URL(url).origin);
    await page.goto(url);
    return dashboard;
  }

  /** Is called after each test. */
  async assertNoFaults(): Promise<void> {
    assert.deepEqual(this.#faults, []);
    assert.equal(await this.page.locator('img:not(.brand img)').count(), 0, 'no text of a user became markup');
  }

  async show(view: string): Promise<void> {
    await this.page.getByRole('navigation').getByRole('link', { name: view }).press('Enter');
    await this.page.getByRole('heading', { level: 1, name: view }).waitFor();
  }

  card(name: string): Locator {
    return this.page.getByRole('region', { name, exact: true });
  }

  button(name: string | RegExp, parent: Page | Locator = this.page): Locator {
    return parent.getByRole('button', { name, exact: true });
  }

  /** Returns the rows of the list in a card, each with its cells by the titles of their columns. */
  async rows(card: string): Promise<Record<string, string>[]> {
    const [titles = [], ...rows] = await this.card(card)
      .locator('tr')
      .evaluateAll((all) => all.map((row: TableRow) => Array.from(row.cells, ({ textContent }) => textContent)));
    return rows.map((cells) => Object.fromEntries(titles.map((title, at) => [title, cells[at] ?? ''])));
  }

  /** Reads the page until `read` returns something, for a state that no locator can describe. */
  async until<T>(read: () => Promise<T | undefined | false>): Promise<T> {
    for (const endMs = Date.now() + TIMEOUT_MS; Date.now() < endMs; await delay(POLL_MS)) {
      const found = await read();
      if (found !== undefined && found !== false) return found;
    }
    assert.fail(`${read} found nothing in this page:\n${await this.page.locator('body').innerText()}`);
  }

  /** Fills in the login form that is shown. */
  async logIn(user = 'root', password = ''): Promise<void> {
    const form = this.page.locator('form.login:visible');
    await form.getByLabel('User').fill(user);
    await form.getByLabel('Password').fill(password);
    const [response] = await Promise.all([
      this.page.waitForResponse(/api\/login/),
      this.button('Log in', form).click(),
    ]);
    if (!response.ok()) assert.fail(`the login failed: ${await response.text()}`);
    await form.waitFor({ state: 'hidden' });
  }
}
