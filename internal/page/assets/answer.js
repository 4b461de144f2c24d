// Requests of both pages. A browser's own errors, like "Failed to fetch" or "signal timed out", mean
// nothing to a user, so they are replaced here.

// send is fetch, with an error in plain words. who names the other side, like "replica 2".
export async function send(who, url, options) {
  try {
    const answer = await fetch(url, options);
    return { ok: answer.ok, status: answer.status, text: await answer.text() };
  } catch (error) {
    throw new Error(error.name === 'TimeoutError' ? `${who} did not answer in time` : `${who} cannot be reached`);
  }
}

// parse reads an answer as JSON. Anything else comes from a proxy, or from another program.
export function parse(who, answer) {
  try {
    return JSON.parse(answer.text);
  } catch {
    throw new Error(`${who} gave no valid answer (HTTP status ${answer.status})`);
  }
}
