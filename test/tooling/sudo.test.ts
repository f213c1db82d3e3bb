import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { expect, onTestFinished, test } from 'vitest'

const { requestSudo } = await import(join(import.meta.dirname, '../../src/tooling/sudo.mjs'))

/** Asks with a `sudo` that only records its arguments. `typed` is all that the user types. */
async function request({ isTTY = true, typed = '', exitCode = 0 }) {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-sudo-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const sudo = join(folder, 'sudo')
  const log = join(folder, 'calls')
  writeFileSync(sudo, `#!/bin/sh\nprintf "%s\\n" "$*" >> '${log}'\nexit ${exitCode}\n`, { mode: 0o755 })

  const stdin = Object.assign(new PassThrough().end(typed), { isTTY })
  const stderr = Object.assign(new PassThrough(), { isTTY })
  const isAllowed = await requestSudo(sudo, 'Install Redis?', { stdin, stderr })

  return { isAllowed, shown: String(stderr.read() ?? ''), calls: existsSync(log) ? readFileSync(log, 'utf8') : '' }
}

test.each(['y\n', 'YES\n', 'sí\n'])('on a terminal, sudo is used after the answer %j', async (typed) => {
  expect(await request({ typed })).toEqual({ isAllowed: true, shown: 'Install Redis? [y/N] ', calls: 'true\n' })
})

test.each(['n\n', '\n', 'maybe\n', ''])('on a terminal, sudo is never called after the answer %j', async (typed) => {
  expect(await request({ typed })).toMatchObject({ isAllowed: false, calls: '' })
})

test('a wrong password installs nothing', async () => {
  expect(await request({ typed: 'y\n', exitCode: 1 })).toMatchObject({ isAllowed: false })
})

test('without a terminal nobody is asked, and sudo must need no password', async () => {
  expect(await request({ isTTY: false })).toEqual({ isAllowed: true, shown: '', calls: '-n true\n' })
  expect(await request({ isTTY: false, exitCode: 1 })).toMatchObject({ isAllowed: false, shown: '' })
})
