import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { ListedMessage } from '../../../src/core/message.ts'
import { childEnv } from '../../fixtures/child-env.ts'
import { program } from '../../fixtures/test-installation.ts'
import { until } from '../../until.ts'

test('the welcome and the incidents of the lab are in the language of the person who uses it', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'quorum-lab-'))
  const { REDIS_URL: _redis, QUORUM_CONFIG: _config, ...env } = process.env
  const lab = spawn(process.execPath, [`${program}/src/cli.js`, 'lab', '--port', '0', '--speed', '10'], {
    env: { ...env, ...childEnv, QUORUM_DATA: folder, LC_ALL: 'es_EC.UTF-8' },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const exited = once(lab, 'exit')
  onTestFinished(async () => {
    lab.kill()
    await exited
    await rm(folder, { recursive: true, force: true })
  })
  let printed = ''
  lab.stdout.on('data', (chunk) => {
    printed += chunk
  })
  const url = await until(() => /\s(http:\S+)\n/.exec(printed)?.[1], 'the lab to be ready')
  await until(() => printed.includes('Detener'), 'the end of the welcome')
  expect(printed).toContain('El laboratorio de Quorum está listo')
  const firstLine = /Escribe +(.*)/.exec(printed)![1]!

  const post = (path: string, body: object) =>
    fetch(`${url}/api/${path}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'accept-language': 'en' },
      body: JSON.stringify(body),
    })
  const say = (text: string) => post('messages', { user: 'admin', channel: 'general', text })
  const card = (title: RegExp) =>
    until(async () => {
      const { messages } = await (await fetch(`${url}/api/messages?channel=general&user=admin`)).json()
      return (messages as ListedMessage[]).find(
        ({ author, message }) => author === 'quorum' && title.test(message.title),
      )?.message
    }, `a card ${title}`)

  await say('hola')
  expect((await card(/^Hola/)).text).toContain('/pve aprender empezar')
  await say('apagar pve3')
  expect((await card(/^¿Apagar .*pve3/)).text).toContain('nodo apagar pve3')
  await say(firstLine)
  await card(/web1.* creada/)
  await post('lab/nodes/pve3', { power: 'off' })
  await card(/^Nodo pve3 fuera de línea/)

  await say('language en')
  await card(/in English/)
  await post('lab/nodes/pve3', { power: 'on' })
  await card(/^Resolved/)
})
