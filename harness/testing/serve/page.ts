/**
 * Opens the page of `harness serve` in Chromium, for the tests of one file. Each test has its own browser context, and
 * fails if the page logged an error or sent a request to another server.
 */
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect } from 'vitest';
import type { RunningServer } from '../../serve/server.ts';
import { collectPageErrors, launchChromium } from '../browser.ts';
import { build } from '../built.ts';

export const DESK = { width: 1440, height: 900 };
export const PHONE = { width: 390, height: 844 };

interface View {
  readonly size?: typeof DESK;
  readonly colorScheme?: 'light' | 'dark';
}

export class ServedPage {
  /** The errors of the current test. A test that causes one removes it from this list. */
  errors: string[] = [];
  #server: RunningServer | undefined;
  #browser: Browser | undefined;
  #context: BrowserContext | undefined;

  constructor(start: () => Promise<RunningServer>) {
    beforeAll(async () => {
      await build();
      this.#server = await start();
      this.#browser = await launchChromium();
    }, 300_000);
    afterEach(async () => {
      await this.#context?.close();
      expect(this.errors).toEqual([]);
    });
    afterAll(async () => {
      await this.#browser?.close();
      await this.#server?.close();
    });
  }

  /** The new server has the same port, and another token. */
  async restart(start: (port: number) => Promise<RunningServer>): Promise<void> {
    await this.server.close();
    this.#server = await start(this.server.port);
  }

  get server(): RunningServer {
    if (this.#server === undefined) throw new Error('the server has not started');
    return this.#server;
  }

  /** What each address of the page begins with. */
  get base(): string {
    return `${this.server.origin}/${this.server.token}`;
  }

  async open(path: string, { size = DESK, colorScheme = 'light' }: View = {}): Promise<Page> {
    if (this.#browser === undefined) throw new Error('the browser has not started');
    const { origin } = this.server;
    this.#context = await this.#browser.newContext({ viewport: size, colorScheme, bypassCSP: false });
    this.errors = collectPageErrors(this.#context, (url) => url.startsWith(origin));
    const page = await this.#context.newPage();
    await page.goto(this.base + path);
    await page.waitForSelector('#page[data-ready] h1');
    return page;
  }
}
