// The server's event stream. It is read with fetch, because an EventSource cannot send the owner's token in a header.

const pause = 1000 // milliseconds before reconnecting

/**
 * listen passes on each event, and reconnects whenever the stream ends. It never returns.
 * @param {string} address
 * @param {Record<string, string>} headers
 * @param {(name: string, data: string) => void} onEvent the name is '' for an event without one
 * @param {() => void} onLost
 */
export async function listen(address, headers, onEvent, onLost) {
  let id = ''
  for (;;) {
    /** @type {Record<string, string>} */
    let fields = {}
    for await (const line of linesOf(address, id ? { ...headers, 'Last-Event-ID': id } : headers)) {
      if (line) {
        const colon = line.indexOf(': ')
        fields[line.slice(0, colon)] = line.slice(colon + 2)
        continue
      }
      const { event = '', data } = fields
      id = fields.id ?? id
      fields = {}
      try {
        onEvent(event, data)
      } catch (error) {
        reportError(error) // later events may be fine
      }
    }
    onLost()
    await new Promise(wake => setTimeout(wake, pause))
  }
}

/**
 * linesOf yields the complete lines of a response, until it ends or fails.
 * @param {string} address
 * @param {Record<string, string>} headers
 */
async function* linesOf(address, headers) {
  const response = await fetch(address, { headers, cache: 'no-store' }).catch(() => null)
  if (!response?.ok || !response.body) return
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  for (;;) {
    const part = await reader.read().catch(() => null)
    if (!part || part.done) return
    const lines = part.value.split('\n')
    lines[0] = rest + lines[0]
    rest = lines.pop() ?? ''
    yield* lines
  }
}
