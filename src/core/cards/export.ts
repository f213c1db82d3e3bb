import type { Message } from '../message.ts'

/** The parts of a card that exports text: the file is whole in every chat, and the log is its preview. */
export const exportedAs = (fileName: string, lines: string[]): Pick<Message, 'log' | 'files'> => ({
  log: lines,
  files: [{ name: fileName, text: `${lines.join('\n')}\n` }],
})
