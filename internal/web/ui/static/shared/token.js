// The token of the owner's link, such as #token=0f3a…. The browser stores it, and sends it in a header. It is not a
// cookie, because cookies also reach the servers that other users run on the same host.

const prefix = 'token='
const storageKey = () => `zeph.token.${new URL('.', location.href).pathname}` // a proxy may serve several clusters

const parameters = () => location.hash.slice(1).split('&')

/** linkedToken returns the token in the address bar, or undefined. */
export const linkedToken = () => parameters().find(p => p.startsWith(prefix))?.slice(prefix.length)

/**
 * headersWith returns the headers that present a token.
 * @param {string} [token]
 * @returns {Record<string, string>}
 */
export const headersWith = token => token ? { 'Zeph-Token': token } : {}

/**
 * introduce returns the server's description, with the token that the server accepts, if there is one. A link's token
 * replaces the stored one only if it is valid, so that a wrong link cannot lock the owner out.
 * @param {(headers: Record<string, string>) => Promise<About>} ask requests about.json
 * @returns {Promise<{about: About, isRejected: boolean}>} isRejected is set if the link's token was of no use
 */
export async function introduce(ask) {
  const linked = linkedToken()
  /** @type {About | undefined} */
  let about
  for (const token of new Set([linked, stored()])) {
    if (!token || !/^\w+$/.test(token)) continue
    about = await ask(headersWith(token))
    if (!about.owner) continue
    about.token = token
    store(token)
    break
  }
  about ??= await ask({})
  if (linked !== undefined) {
    const others = parameters().filter(p => !p.startsWith(prefix)).join('&')
    history.replaceState(null, '', location.pathname + location.search + (others && `#${others}`))
  }
  return { about, isRejected: linked !== undefined && !about.owner }
}

function stored() {
  try {
    return localStorage.getItem(storageKey())
  } catch {
    return null // storage is disabled
  }
}

/** @param {string} token */
function store(token) {
  try {
    localStorage.setItem(storageKey(), token)
  } catch {
    // Storage is disabled or full, so the token lasts only until the page is reloaded.
  }
}
