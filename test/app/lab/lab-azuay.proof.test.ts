import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { expect, onTestFinished, test } from 'vitest'
import { childEnv } from '../../fixtures/child-env.ts'
import { program, until } from '../../fixtures/test-installation.ts'
import { Chat } from '../../fixtures/web-chat.ts'

test('after the first line that the scenario azuay suggests, its blueprint can be applied', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-lab-'))
  const lab = spawn(process.execPath, [`${program}/src/cli.js`, 'lab', '--port', '0', '--scenario', 'azuay'], {
    env: { ...childEnv, PATH: process.env.PATH, QUORUM_DATA: folder },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  onTestFinished(async () => {
    if (lab.kill()) await once(lab, 'exit')
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
  })
  const lines: string[] = []
  createInterface({ input: lab.stdout }).on('line', (line) => lines.push(line))
  const printed = (label: string) =>
    until(() => lines.find((line) => line.startsWith(`  ${label} `))?.replace(/^\s+\w+\s+/, ''), label, 60_000)

  const chat = new Chat(new URL(await printed('Open')).origin)
  await chat.say('admin', await printed('Type'))
  const first = await chat.card(({ state }) => state !== 'running', 'the first answer')
  expect(first.message.error).toBeUndefined()
  expect(first.message.job).toBeUndefined()

  await chat.say('admin', 'blueprint apply azuay')
  const apply = await chat.card(({ state }, { id }) => id !== first.id && state !== 'running', 'the plan')
  expect(apply.message.actions?.map(({ id }) => id)).toContain('confirm')
})
