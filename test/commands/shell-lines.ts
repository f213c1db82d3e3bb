import { spawnSync } from 'node:child_process'
import { expect } from 'vitest'
import { isShellField } from '../../src/chat/cards.ts'
import type { CommandHarness } from './fixtures/harness.ts'

/**
 * The words that bash makes of each pasted line. It is restricted and finds no program, so nothing of a line can run. Each line is
 * followed by a separator, and one that swallows it with an open quote fails the test.
 */
export function splitAll(lines: string[]): string[][] {
  const commands = lines.map((line) => `printf '%s\\0' ${line}\nprintf '\\36'\n`)
  const input = `set -H -o history\n${commands.join('')}`
  const env = { PATH: '/nonexistent', HISTFILE: '' }
  const { stdout } = spawnSync('/bin/bash', ['--norc', '-r'], { input, env, encoding: 'utf8' })

  const outputs = stdout.split('\x1e').slice(0, -1)
  expect(outputs, lines.join('\n')).toHaveLength(lines.length)
  return outputs.map((output) => output.split('\0').slice(0, -1))
}

/** What `--explain` tells people to paste into a shell. */
export async function readShellLines(harness: CommandHarness, line: string) {
  const { fields = [] } = await harness.say(`${line} --explain`, 'admin')
  return fields.filter(isShellField).flatMap(({ value }) => value.split('\n'))
}
