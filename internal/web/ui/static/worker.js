// Runs the simulator as WebAssembly, off the main thread. The web UI sends {id, call, args} and gets {id, value}.
// @ts-nocheck: a worker has different globals than a window, and wasm_exec.js comes from Go
importScripts('wasm_exec.js')

const ready = (async () => {
  const go = new Go()
  const program = await WebAssembly.instantiateStreaming(fetch('play.wasm'), go.importObject)
    .catch(async () => WebAssembly.instantiate(await (await fetch('play.wasm')).arrayBuffer(), go.importObject)) // wrong MIME type
  go.run(program.instance) // sets the global zeph and never returns
})()

onmessage = async ({ data: { id, call, args } }) => {
  try {
    await ready
    postMessage({ id, value: JSON.parse(self.zeph[call](...args)) })
  } catch (error) {
    postMessage({ id, value: { error: `the simulator cannot run in this browser: ${error}` } })
  }
}
