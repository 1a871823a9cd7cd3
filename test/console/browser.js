// Drives a Chromium without a window over its debugging pipe, with the keyboard only,
// as people do who have no mouse. Needs no package.

import {spawn} from 'node:child_process';
import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';

/** @import {Readable, Writable} from 'node:stream' */

/** The codes of keys that are no characters. @type {Record<string, number>} */
const codes = {Tab: 9, Enter: 13, Escape: 27, Space: 32};

export class Browser {
  /** What the page has logged as an error, such as a violation of its policy.
   *  @type {string[]} */
  errors = [];

  /** What the browser has asked, such as "beforeunload". The answer is always yes.
   *  @type {string[]} */
  questions = [];

  #folder = mkdtempSync(join(tmpdir(), 'console-'));
  #process = spawn('chromium', [
    '--headless', '--no-sandbox', '--disable-gpu', '--remote-debugging-pipe',
    '--no-first-run', '--disable-background-networking', '--disable-extensions',
    `--user-data-dir=${this.#folder}`, 'about:blank'],
  {stdio: ['ignore', 'ignore', 'ignore', 'pipe', 'pipe'], detached: true});
  #count = 0;
  #session = '';
  /** @type {Map<number, {resolve: (x: any) => void, reject: (x: Error) => void}>} */
  #open = new Map;
  /** @type {(x: unknown) => void} */
  #onLoad = () => {};
  /** @type {(name: string) => void} */
  #onDownload = () => {};

  /** Starts the browser with one page. */
  static async start() {
    const result = new Browser;
    result.#listen();
    // The browser answers before its own first page exists.
    const {targetId} = await result.send('Target.createTarget', {url: 'about:blank'});
    result.#session = (await result.send(
      'Target.attachToTarget', {targetId, flatten: true})).sessionId;
    for (const part of ['Page', 'Runtime', 'Log'])
      await result.send(`${part}.enable`);
    return result;
  }

  #listen() {
    let rest = '';
    /** @type {Readable} */ (this.#process.stdio[4]).setEncoding('utf8').on('data', chunk => {
      const messages = (rest + chunk).split('\0');
      rest = messages.pop() ?? '';
      messages.forEach(x => this.#on(JSON.parse(x)));
    });
    this.#process.on('exit', () => this.#open.forEach(
      ({reject}) => reject(new Error('the browser has ended'))));
  }

  /** @param {any} message */
  #on({id, result, error, method, params}) {
    const open = this.#open.get(id);
    this.#open.delete(id);
    if (error)
      open?.reject(new Error(error.message));
    else
      open?.resolve(result);
    if (method === 'Page.loadEventFired')
      this.#onLoad(null);
    if (method === 'Page.javascriptDialogOpening') {
      this.questions.push(params.type);
      this.send('Page.handleJavaScriptDialog', {accept: true});
    }
    if (method === 'Browser.downloadProgress' && params.state === 'completed')
      this.#onDownload(params.guid);
    if (method === 'Runtime.exceptionThrown')
      this.errors.push(params.exceptionDetails.exception?.description);
    // Requests to members that are down fail, as they should.
    if (method === 'Log.entryAdded' && params.entry.level === 'error'
        && params.entry.source !== 'network')
      this.errors.push(params.entry.text);
  }

  /**
   * Sends a command of the DevTools protocol.
   * @param {string} method
   * @param {object} [params]
   * @returns {Promise<any>}
   */
  send(method, params = {}) {
    const id = ++this.#count;
    const session = this.#session ? {sessionId: this.#session} : {};
    /** @type {Writable} */ (this.#process.stdio[3]).write(
      `${JSON.stringify({id, method, params, ...session})}\0`);
    return new Promise((resolve, reject) => this.#open.set(id, {resolve, reject}));
  }

  /** @param {string} url */
  async visit(url) {
    const loaded = new Promise(resolve => { this.#onLoad = resolve; });
    const {loaderId} = await this.send('Page.navigate', {url});
    // Without one, only the part after the # has changed.
    if (loaderId)
      await loaded;
  }

  /**
   * Runs an expression in the page.
   * @param {string} expression
   */
  async run(expression) {
    const {result, exceptionDetails} = await this.send('Runtime.evaluate', {
      expression, returnByValue: true, awaitPromise: true});
    if (exceptionDetails)
      throw new Error(exceptionDetails.exception?.description);
    return result.value;
  }

  /** The text that is visible on the page. @returns {Promise<string>} */
  text() {
    return this.run('document.body?.innerText ?? ""');
  }

  /**
   * Waits until the page shows a text.
   * @param {string | RegExp} wanted
   */
  async sees(wanted) {
    const end = Date.now() + 15_000;
    let text = '';
    while (Date.now() < end) {
      try {
        text = await this.text();
        if (typeof wanted === 'string' ? text.includes(wanted) : wanted.test(text))
          return;
      } catch (why) {
        // Nothing can be read while one page replaces another.
        text = String(why);
      }
      await new Promise(resolve => setTimeout(resolve, 50));
    }
    const lines = text.replace(/\s+/g, ' ').match(/.{1,300}/g) ?? [];
    throw new Error(`the page does not show ${wanted}, but:\n${lines.slice(0, 20).join('\n')}`);
  }

  /**
   * Presses a key.
   * @param {string} key
   */
  async press(key) {
    const text = key === 'Enter' ? '\r' : key === 'Space' ? ' ' : '';
    const code = {windowsVirtualKeyCode: codes[key], code: key,
                  key: key === 'Space' ? ' ' : key};
    await this.send('Input.dispatchKeyEvent', {type: 'keyDown', text, ...code});
    await this.send('Input.dispatchKeyEvent', {type: 'keyUp', ...code});
  }

  /** @param {string} text */
  async type(text) {
    await this.send('Input.insertText', {text});
  }

  /**
   * Goes to a control with the Tab key, by the name that a screen reader says. The page
   * may still be waiting for the answer with which the control appears.
   * @param {string} name
   */
  async reach(name) {
    const end = Date.now() + 15_000;
    const seen = new Set;
    while (Date.now() < end) {
      await this.press('Tab');
      const {result} = await this.send('Runtime.evaluate',
                                       {expression: 'document.activeElement'});
      const {nodes} = await this.send('Accessibility.getPartialAXTree', {
        objectId: result.objectId, fetchRelatives: false});
      const said = nodes[0]?.name?.value ?? '';
      if (said === name)
        return;
      seen.add(said);
    }
    throw new Error(`the Tab key does not reach ${name}, but ${[...seen].join(', ')}`);
  }

  /** @param {string} name */
  async choose(name) {
    await this.reach(name);
    await this.press('Enter');
  }

  /**
   * Chooses a control that saves a file, and returns its content.
   * @param {string} name
   */
  async download(name) {
    await this.send('Browser.setDownloadBehavior', {
      behavior: 'allowAndName', downloadPath: this.#folder, eventsEnabled: true});
    const saved = new Promise(resolve => { this.#onDownload = resolve; });
    await this.choose(name);
    return readFileSync(join(this.#folder, await saved));
  }

  /**
   * Chooses a file in the only field for one.
   * @param {Buffer} content
   */
  async upload(content) {
    const path = join(this.#folder, 'upload');
    writeFileSync(path, content);
    const {result} = await this.send('Runtime.evaluate', {
      expression: 'document.querySelector("input[type=file]")'});
    await this.send('DOM.setFileInputFiles', {files: [path], objectId: result.objectId});
  }

  /** The text in a field. @param {string} id @returns {Promise<string>} */
  typed(id) {
    return this.run(`document.getElementById('${id}').value`);
  }

  /**
   * @param {number} width
   * @param {number} height
   * @param {'light' | 'dark'} scheme
   */
  async resize(width, height, scheme) {
    await this.send('Emulation.setDeviceMetricsOverride', {
      width, height, deviceScaleFactor: 1, mobile: width < 600});
    await this.send('Emulation.setEmulatedMedia', {
      features: [{name: 'prefers-color-scheme', value: scheme}]});
  }

  /** Returns a picture of the whole page as PNG. */
  async picture() {
    const {data} = await this.send('Page.captureScreenshot',
                                   {captureBeyondViewport: true});
    return Buffer.from(data, 'base64');
  }

  async stop() {
    const ended = new Promise(resolve => this.#process.on('exit', resolve));
    // With all its helpers, which would go on writing to the folder.
    if (this.#process.pid)
      process.kill(-this.#process.pid, 'SIGKILL');
    await ended;
    rmSync(this.#folder, {recursive: true, force: true, maxRetries: 5});
  }
}
