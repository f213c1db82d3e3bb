/** Prompts for a secret on the terminal without echoing it, or reads it from a pipe. Used by `quorum secret set`. */
import type { Readable, Writable } from 'node:stream'
import { text } from 'node:stream/consumers'

/** Reads one line from a terminal, or all of a piped input without its final line break. Ctrl-C gives `undefined`. */
export async function readSecret(input: Readable & { isTTY?: boolean }, output: Writable): Promise<string | undefined> {
  if (!input.isTTY) return (await text(input)).replace(/\r?\n$/, '')

  const { isCancel, password } = await import('@clack/prompts')
  const secret = await password({ input, output, message: 'Secret (not shown)' })
  return isCancel(secret) ? undefined : secret
}
