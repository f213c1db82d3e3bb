import { spawnSync } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { childEnv } from '../fixtures/child-env.ts'
import { program, TestInstallation } from '../fixtures/test-installation.ts'

let installation: TestInstallation

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 10, transport: 'tls' })
})

afterAll(() => installation.close())

/** What the bot answers to a line, with a cluster configured like this. */
async function answer(prefix: string, line: string, cluster: object, language?: string) {
  const bot = await installation.bot(prefix, {
    clusters: [{ name: 'main', tls: { ca: join(installation.folder, 'ca.pem') }, ...cluster }],
  })
  await bot.say('operator', line, 'general', language)
  const card = await bot.card(({ state }) => state === 'refused' || state === 'failed', 'an answer')
  await bot.close()
  return card.message
}

describe('a cluster that cannot be used gives one clear message with the next step', () => {
  test('a token that is wrong, expired or switched off', async () => {
    const token = { id: installation.sim.readToken.id, secret: '00000000-0000-0000-0000-000000000000' }
    const { error } = await answer('token', 'vm list', {
      endpoints: installation.sim.endpoints,
      tokens: { read: token },
    })
    expect(error).toMatchObject({ code: 'unauthorized', raw: expect.stringContaining('401') })
    expect(error?.hint).toBe('pveum user token list quorum@pve')
  })

  test('another certificate than the pinned one: nothing is sent', async () => {
    const tls = { fingerprints: [Array.from({ length: 32 }, () => 'AB').join(':')] }
    const { error } = await answer('pin', 'vm list', {
      endpoints: installation.sim.endpoints,
      tokens: { read: installation.sim.readToken },
      tls,
    })
    expect(error).toMatchObject({ code: 'certificate' })
    expect(error?.raw).toContain(
      installation.sim.fingerprints.find((pin) => error?.raw?.includes(pin)) ?? 'the shown one',
    )
  })

  test('a certificate of an authority that is not trusted: nothing is sent', async () => {
    const { endpoints, readToken } = installation.sim
    const { error } = await answer('ca', 'vm list', { endpoints, tokens: { read: readToken }, tls: {} }, 'es-EC')
    expect(error).toMatchObject({ code: 'certificate-untrusted', raw: expect.stringContaining('SELF_SIGNED') })
    expect(error?.hint).toContain('scp root@127.0.0.1:/etc/pve/pve-root-ca.pem .')
  })

  test('endpoints that do not answer, in Spanish', async () => {
    const endpoints = ['https://127.0.0.1:9', 'https://127.0.0.1:10']
    const message = await answer(
      'dead',
      'vm list',
      { endpoints, tokens: { read: installation.sim.readToken } },
      'es-EC',
    )
    expect(message).toMatchObject({ state: 'failed', error: { code: 'proxmox-unreachable' } })
    expect(message.error?.says).toContain('Ningún endpoint')
  })

  test('a dead endpoint beside a living one is no matter', async () => {
    const endpoints = ['https://127.0.0.1:9', installation.sim.endpoints[1]]
    const bot = await installation.bot('half', {
      clusters: [
        {
          name: 'main',
          endpoints,
          tokens: { read: installation.sim.readToken },
          tls: { ca: join(installation.folder, 'ca.pem') },
        },
      ],
    })
    await bot.say('viewer', 'vm list')
    await bot.card(({ table }) => table !== undefined, 'the list')
    await bot.close()
  })
})

test('an acting token without the right: the job fails with Proxmox’s line and leaves nothing behind', async () => {
  const act = { tokens: { read: installation.sim.readToken, act: installation.sim.readToken } }
  const clusters = [
    { name: 'main', endpoints: installation.sim.endpoints, tls: { ca: join(installation.folder, 'ca.pem') }, ...act },
  ]
  const bot = await installation.bot('rights', { clusters })
  const worker = await installation.worker('rights', { clusters })
  await bot.say('operator', 'vm create name:nope disk:1G')
  const card = await bot.card(({ state }) => state === 'failed', 'the job to fail')
  // Proxmox names the privilege for most calls, but not for this one.
  expect(card.message.error).toMatchObject({ code: 'forbidden-unsaid', raw: expect.stringContaining('403') })
  expect(card.message.error?.hint).toContain('doctor')
  expect(card.message.fields?.find(({ name }) => name.startsWith('Left on'))?.value).toBe('nothing')
  expect(card.message.actions?.map(({ id, line }) => line ?? id)).toEqual(['doctor', 'retry', 'log'])
  await Promise.all([worker.stop(), bot.close()])
})

test('a configuration with three faults: all three at once with their lines, and no stack', async () => {
  const file = join(installation.folder, 'faulty.yaml')
  const lines = [
    'clusters:',
    '  - name: main',
    '    endpoints: [http://10.0.0.1:8006]',
    '    token: { id: nonsense, secret: abc }',
    'colour: red',
  ]
  await writeFile(file, `${lines.join('\n')}\n`)
  const env = {
    ...childEnv,
    PATH: process.env.PATH ?? '',
    QUORUM_CONFIG: file,
    REDIS_URL: installation.redis.url,
    QUORUM_DATA: installation.folder,
  }
  const { status, stderr } = spawnSync(process.execPath, [`${program}/src/cli.js`, 'bot'], { env, encoding: 'utf8' })
  expect(status).toBe(1)
  for (const line of [3, 4, 5]) expect(stderr).toMatch(new RegExp(`:${line}:`))
  expect(stderr).not.toMatch(/\n\s+at /)
})
