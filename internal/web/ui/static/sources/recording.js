// Frames embedded in a standalone HTML file.
import { sentence } from '../shared/words.js'

/**
 * recorded returns what internal/web/ui/recording.go wrote into this file, or null.
 * @returns {{about: About, frames: Frame[]} | null}
 */
export function recorded() {
  const data = document.getElementById('recording')
  return data ? JSON.parse(data.textContent ?? '') : null
}

/**
 * recording returns a source that supplies all frames at once.
 * @param {About} about
 * @param {Frame[]} frames
 * @returns {import('../shared/page.js').Source}
 */
export const recording = (about, frames) => ({
  async open(page) {
    for (const frame of frames) page.history.add(frame)
    page.show(page.history.indexAt(about.open_ms ?? 0))
  },
  lesson: () => about.title ? { title: sentence(about.title), paragraphs: [], look: about.text ?? [], shares: true } : null,
})
