/** Prompts for a secret on the terminal without echoing it, or reads it from a pipe. Used by `quorum secret set`. */
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'

interface Terminal extends Readable {
  isTTY?: boolean
  setRawMode?(raw: boolean): unknown
}

/**
 * Reads one line from a terminal, or all of a piped input without its final line break. Returns `undefined` on Ctrl-C
 * or Ctrl-D. The terminal's echo is restored afterwards, even after an error.
 */
export async function readSecret(input: Terminal, print: (text: string) => void): Promise<string | undefined> {
  if (!input.isTTY) return (await text(input)).replace(/\r?\n$/, '')

  input.setRawMode?.(true)
  print('Secret (not shown): ')
  try {
    return await readLine(input)
  } finally {
    input.setRawMode?.(false)
    input.pause()
    print('\n')
  }
}

const enterKeys = ['\r', '\n']
/** Ctrl-C and Ctrl-D. */
const cancelKeys = ['\u0003', '\u0004']
const backspaceKeys = ['\b', '\u007f']

function readLine(input: Readable): Promise<string | undefined> {
  input.setEncoding('utf8')
  return new Promise((resolve) => {
    const line: string[] = []

    const finish = (value: string | undefined) => {
      input.off('data', onKeys)
      input.off('end', onEnd)
      resolve(value)
    }
    const onEnd = () => finish(undefined)

    const onKeys = (keys: string) => {
      for (const key of keys) {
        if (cancelKeys.includes(key)) return finish(undefined)
        if (enterKeys.includes(key)) return finish(line.join(''))
        if (backspaceKeys.includes(key)) line.pop()
        else line.push(key)
      }
    }

    input.on('data', onKeys)
    input.on('end', onEnd)
  })
}
