// One tab with the console, and what the cases ask of it.
'use strict';
const assert = require('node:assert/strict');
const path = require('node:path');
const {isDeepStrictEqual} = require('node:util');
const {PATIENCE_MS, until} = require('./api.js');

// In the page: the visible texts whose contrast is below the 4.5 of WCAG 2, level AA.
function faintTexts() {
  const channels = (colour) => colour.match(/[\d.]+/g).map(Number);
  const luminance = (colour) => channels(colour).slice(0, 3).map((value) => value / 255)
    .map((value) => (value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4))
    .reduce((sum, value, at) => sum + value * [0.2126, 0.7152, 0.0722][at], 0.05);
  const behind = (element) => {
    const colour = getComputedStyle(element).backgroundColor;
    return channels(colour)[3] === 0 ? behind(element.parentElement) : colour;
  };
  const hasText = (element) => [...element.childNodes].some((node) => node.data?.trim());
  return [...document.body.querySelectorAll('*')].filter((one) => hasText(one) && one.checkVisibility())
    .filter((one) => {
      const ratio = luminance(getComputedStyle(one).color) / luminance(behind(one));
      return Math.max(ratio, 1 / ratio) < 4.5;
    }).map((one) => one.textContent);
}

// In the page: what sticks out at the side.
function overflowing() {
  return [document.documentElement, ...document.querySelectorAll('dialog[open]')]
    .filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.nodeName);
}

class Tab {
  static DESKTOP = {width: 1200, height: 760};
  static PHONE = {width: 360, height: 740};

  #errors = [];
  #tolerated = [];
  requests = [];

  static async open(context, address, screenshots) {
    const tab = Object.assign(new Tab(), {page: await context.newPage(), address, screenshots});
    tab.page.setDefaultTimeout(PATIENCE_MS);
    tab.page.on('pageerror', (error) => tab.#errors.push(error.stack));
    // Chromium logs each violation of the policy as an error.
    tab.page.on('console', (line) => line.type() === 'error' && tab.#errors.push(line.text()));
    tab.page.on('request', (request) => tab.requests.push(request.url()));
    return tab;
  }

  // For the next case. A new tab would cost about a second.
  async empty() {
    if (this.page.url().startsWith(this.address)) await this.page.evaluate(() => sessionStorage.clear());
    await this.page.goto('about:blank');
    await this.page.unrouteAll();
    [this.#errors, this.#tolerated, this.requests] = [[], [], []];
  }

  // For errors that the case causes, such as the browser's line about a refused connection.
  tolerate(pattern) {
    this.#tolerated.push(pattern);
  }

  complaints() {
    return [...this.#errors.filter((error) => !this.#tolerated.some((pattern) => pattern.test(error))),
      ...this.requests.filter((url) => !url.startsWith(this.address))];
  }

  go(hash = '') {
    return this.page.goto(`${this.address}${hash}`);
  }

  hash() {
    return new URL(this.page.url()).hash;
  }

  sees(selector, hasText) {
    return this.page.locator(`${selector}:visible`, {hasText}).first().waitFor();
  }

  async lists(selector, texts) {
    const shown = () => this.page.locator(selector).allTextContents();
    await until(async () => isDeepStrictEqual(await shown(), texts), texts)
      .catch(async () => assert.deepEqual(await shown(), texts));
  }

  listsLocks(names) {
    return this.lists('#locks:not([aria-busy=true]) a.name', names);
  }

  focuses(selector, hasText) {
    return this.sees(`${selector}:focus`, hasText);
  }

  async press(...keys) {
    for (const key of keys) await this.page.keyboard.press(key);
  }

  // Checks the page as it is on a desktop and a phone, in both themes, and saves pictures if asked to.
  async inspect(name) {
    for (const [device, viewport] of [['phone', Tab.PHONE], ['desktop', Tab.DESKTOP]]) {
      await this.page.setViewportSize(viewport);
      assert.deepEqual(await this.page.evaluate(overflowing), [], `${name} on a ${device}`);
      if (device === 'phone' && !this.screenshots) continue;
      for (const theme of ['dark', 'light']) {
        await this.page.evaluate((one) => Object.assign(document.documentElement.dataset, {theme: one}), theme);
        assert.deepEqual(await this.page.evaluate(faintTexts), [], `${name}, ${theme}`);
        if (!this.screenshots) continue;
        await this.page.screenshot({path: path.join(this.screenshots, `${name}-${device}-${theme}.png`)});
      }
    }
  }
}

module.exports = {Tab};
