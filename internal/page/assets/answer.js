// Requests of both pages. A browser's own errors, like "Failed to fetch" or "signal timed out", mean
// nothing to a user, so they are replaced here.

/**
 * send is fetch, with an error in plain words. who names the other side, like "replica 2".
 * @param {string} who
 * @param {string} url
 * @param {RequestInit} options
 */
export async function send(who, url, options) {
  try {
    const answer = await fetch(url, options);
    return { ok: answer.ok, status: answer.status, headers: answer.headers, text: await answer.text() };
  } catch (error) {
    throw new Error(error instanceof Error && error.name === 'TimeoutError' ? `${who} did not answer in time` : `${who} cannot be reached`);
  }
}

/**
 * reasonOf returns the message of what was thrown.
 * @param {unknown} error
 */
export const reasonOf = (error) => (error instanceof Error ? error.message : String(error));

/**
 * parse reads an answer as JSON. Anything else comes from a proxy, or from another program.
 * @param {string} who
 * @param {Answer} answer
 */
export function parse(who, answer) {
  try {
    return JSON.parse(answer.text);
  } catch {
    throw new Error(`${who} gave no valid answer (HTTP status ${answer.status})`);
  }
}
