// Requests to the replica that serves the page. The browser adds the operator's login.

import { parse, reasonOf, send } from '../page/answer.js';

const who = 'the replica';
const readTimeout = 10_000; // ms
/**
 * A page whose own address has a name and password in it may not fetch relative addresses.
 * @param {string} path
 */
const address = (path) => location.origin + path;

/**
 * decode passes on the replica's own words of a refusal, and not the error page of a proxy.
 * @param {Answer} answer
 */
function decode(answer) {
  const text = answer.text.trim();
  if (!answer.ok && text && !text.startsWith('<')) throw new Error(text);
  return parse(who, answer);
}

/**
 * read returns an answer and a warning. The warning is empty unless the answer may be out of
 * date. now is the replica's time, in seconds.
 * @param {string} path
 */
export async function read(path) {
  const answer = await send(who, address(path), { cache: 'no-store', signal: AbortSignal.timeout(readTimeout) });
  const why = answer.headers.get('Exchange-Stale');
  const now = Date.parse(answer.headers.get('Date') ?? '') / 1000;
  return { answer: decode(answer), now, warning: why ? `This data may be out of date: ${why}.` : '' };
}

/**
 * get is read for a caller that needs only the answer.
 * @param {string} path
 */
export async function get(path) {
  return (await read(path)).answer;
}

/**
 * post sends the values in the body, so that no log has a password. A file takes their place there.
 * @param {string} path
 * @param {Fields} values
 * @param {File} [file]
 */
export async function post(path, values, file) {
  const form = new URLSearchParams(values);
  /** @type {Record<string, string>} */
  const headers = { 'Exchange-Page': '1' };
  // Without a referrer policy of its own, the request would not name the page's origin.
  /** @type {RequestInit} */
  const options = { method: 'POST', headers, referrerPolicy: 'same-origin', body: file ?? form };
  if (file) headers['Content-Type'] = 'application/octet-stream';
  const answer = await send(who, address(file ? `${path}?${form}` : path), options).catch((error) => {
    throw new Error(`No answer: ${reasonOf(error)}. The action may have been carried out. Before you repeat it, look at the audit log, on the page of another replica if need be.`);
  });
  return decode(answer);
}

/**
 * poll calls look again and again while the page is visible. A slow answer lengthens the pause, so
 * that long lists take little of a replica's time. The function that it returns looks at once.
 * @param {number} every
 * @param {() => Promise<void>} look
 */
export function poll(every, look) {
  let timer = 0;
  async function turn() {
    const began = performance.now();
    if (!document.hidden) await look();
    clearTimeout(timer);
    timer = setTimeout(turn, Math.min(Math.max(every, 10 * (performance.now() - began)), 5 * every));
  }
  document.addEventListener('visibilitychange', turn);
  turn();
  return turn;
}
