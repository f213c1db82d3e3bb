/** Prompts for a secret on the terminal without echoing it, or reads it from a pipe. Used by `quorum secret set`. */
import type { Readable, Writable } from 'node:stream'
import { text } from 'node:stream/consumers'

/**
 * Reads one line from a terminal, or all of a piped input without its final line break. Returns `undefined` on Ctrl-C
 * or Ctrl-D.
 */
export async function readSecret(input: Readable & { isTTY?: boolean }, output: Writable): Promise<string | undefined> {
  if (!input.isTTY) return (await text(input)).replace(/\r?\n$/, '')

  const { isCancel, password, updateSettings } = await import('@clack/prompts')
  // Otherwise Ctrl-D would close the input and leave the prompt waiting.
  updateSettings({ aliases: { '\u0004': 'cancel' } })
  const secret = await password({ input, output, message: 'Secret (not shown)' })
  return isCancel(secret) ? undefined : secret
}
