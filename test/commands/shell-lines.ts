/** Helpers for testing that the shell commands shown by `--explain` are quoted correctly. */
import { spawnSync } from 'node:child_process'
import { expect } from 'vitest'
import { isShellField } from '../../src/chat/cards.ts'
import type { CommandHarness } from './fixtures/harness.ts'

/**
 * Returns the arguments into which bash splits each line.
 *
 * The lines are only passed to `printf`, in a restricted shell that can't find any programs, so none of them is
 * executed. We print a separator after each line, and fail the test if an unclosed quote swallows it.
 */
export function splitAll(lines: string[]): string[][] {
  const commands = lines.map((line) => `printf '%s\\0' ${line}\nprintf '\\36'\n`)
  // Enable history expansion, so that `!` behaves as it does when pasted into an interactive shell.
  const input = `set -H -o history\n${commands.join('')}`
  const env = { PATH: '/nonexistent', HISTFILE: '' }
  const { stdout } = spawnSync('/bin/bash', ['--norc', '-r'], { input, env, encoding: 'utf8' })

  const outputs = stdout.split('\x1e').slice(0, -1)
  expect(outputs, lines.join('\n')).toHaveLength(lines.length)
  return outputs.map((output) => output.split('\0').slice(0, -1))
}

/** Runs a command with `--explain`, and returns the shell commands that the reply offers for pasting. */
export async function readShellLines(harness: CommandHarness, line: string) {
  const { fields = [] } = await harness.say(`${line} --explain`, 'admin')
  return fields.filter(isShellField).flatMap(({ value }) => value.split('\n'))
}
