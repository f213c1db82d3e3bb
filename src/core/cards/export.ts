/** A helper for the commands that export text as a file, such as `audit export`. */
import type { Message } from '../message.ts'

/** Returns the card properties for an export: an attached file with the full text, and a `log` that previews it. */
export const exportedAs = (fileName: string, lines: string[]): Pick<Message, 'log' | 'files'> => ({
  log: lines,
  files: [{ name: fileName, text: `${lines.join('\n')}\n` }],
})
