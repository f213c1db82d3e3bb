import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { Agent, request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generate } from 'selfsigned'
import { parse } from 'smol-toml'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { labRoles } from '../../../src/app/membership.ts'
import { InstallWindows } from '../../../src/cluster/nodes/install/install-windows.ts'
import { parseRedisUrl } from '../../../src/config.ts'
import { RecordCrypto } from '../../../src/engine/store/record-crypto.ts'
import { connect, type Redis } from '../../../src/engine/store/redis.ts'
import { findFreePort } from '../../fixtures/free-port.ts'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'

const hash = '$6$saltsalt$qFmFH.bQmmtXzyBY0s9v7Oicd2z4XSIecDzlB5KiA2/jctKu9YterLp8wwnSq.qc.eoxqOmSuNp2xS0ktL3nh/'
const mac = 'bc:24:11:0a:0b:0c'
const question = (serial = 'CZJ1', macs = ['aa:bb:cc:dd:ee:ff', mac.toUpperCase()]) => ({
  product: { fullname: 'Proxmox VE', product: 'pve', enable_btrfs: true },
  iso: { release: '9.1', isorelease: '1' },
  dmi: { system: { serial, uuid: '0', name: 'x' }, baseboard: {}, chassis: {} },
  network_interfaces: macs.map((one, i) => ({ link: `eno${i}`, mac: one })),
})
const report = (serial = 'CZJ1') => ({
  fqdn: 'pve4.lab.test',
  dmi: question(serial).dmi,
  'network-interfaces': [{ mac, 'is-management': true, address: '10.0.0.4/24' }],
})

let installation: TestInstallation
let chat: Chat & { close(): Promise<void> }
let folder: string
let cert: string
let port: number
let token: string
let redis: Redis
let windows: InstallWindows

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'quorum-install-'))
  const made = await generate([{ name: 'commonName', value: '127.0.0.1' }], {
    keySize: 2048,
    extensions: [{ name: 'subjectAltName', altNames: [{ type: 7, ip: '127.0.0.1' }] }],
  })
  cert = made.cert
  await Promise.all([writeFile(join(folder, 'cert.pem'), made.cert), writeFile(join(folder, 'key.pem'), made.private)])
  installation = await TestInstallation.start()
  port = await findFreePort()
  const install = {
    serial: 'CZJ1',
    fqdn: 'pve4.lab.test',
    keyboard: 'es',
    country: 'ec',
    timezone: 'America/Guayaquil',
    passwordHash: hash,
    disk: { serial: 'S4EVNF0M1' },
    cidr: '10.0.0.4/24',
    gateway: '10.0.0.1',
    dns: '10.0.0.1',
  }
  chat = await installation.bot('install', {
    http: {
      listen: '127.0.0.1:0',
      tls: { cert: join(folder, 'cert.pem'), key: join(folder, 'key.pem') },
      install: { listen: `127.0.0.1:${port}` },
    },
    hosts: [{ name: 'pve4', endpoint: 'https://10.0.0.4:8006', mac, install }],
    roles: [...labRoles, { role: 'admin', who: ['web:second'] }],
  })
  const { QUORUM_KEY } = await installation.environment('key')
  redis = connect(parseRedisUrl(installation.redis.url), 'request', () => {})
  windows = new InstallWindows({
    redis,
    prefix: 'install',
    recordCrypto: new RecordCrypto(Buffer.from(QUORUM_KEY!, 'hex')),
    now: Date.now,
  })
  token = windows.tokenOf('pve4')
})

afterAll(async () => {
  redis.disconnect()
  await installation.close()
  await rm(folder, { recursive: true, force: true })
})

/** Sends a request as the installer does, with our certificate pinned. */
function post(path: string, body: unknown): Promise<{ status: number; text: string }> {
  return new Promise((resolve, reject) => {
    const agent = new Agent({ ca: cert })
    const asked = request({ host: '127.0.0.1', port, path, method: 'POST', agent }, (reply) => {
      let text = ''
      reply.setEncoding('utf8').on('data', (part: string) => {
        text += part
      })
      reply.on('end', () => resolve({ status: reply.statusCode!, text }))
    })
    asked.on('error', reject)
    asked.end(typeof body === 'string' ? body : JSON.stringify(body))
  })
}

const cardTitled = (title: string) => chat.card((message) => message.title.startsWith(title), title)

test('no answer file is sent before a window is open', async () => {
  expect(await post(`/answer/${token}`, question())).toEqual({ status: 404, text: '' })
})

test('in a window the file is sent once, to the host with the right token, serial and MAC', async () => {
  await chat.say('admin', 'node prepare pve4 open:30m')
  const missing = await chat.card(({ error }) => error !== undefined, 'what is missing')
  expect(missing.message.error).toMatchObject({
    code: 'install-missing',
    hint: 'node prepare pve4 open:30m mailto:admin@example.com',
  })
  await chat.say('admin', 'node prepare pve4 open:30m country:EC mailto:admin@lab.test')
  const wrong = await chat.card(({ error }) => error?.code === 'install-setting', 'the wrong setting')
  // The suggested line keeps the other settings.
  expect(wrong.message.error?.hint).toBe('node prepare pve4 open:30m country:ec mailto:admin@lab.test')
  await chat.say('admin', 'node prepare pve4 open:30m mailto:admin@lab.test')
  const asked = await cardTitled('Install pve4 unattended: it may fetch its answer file for 30m')
  await chat.click('admin', asked.id, 'confirm')
  await chat.card(({ actions }) => actions?.some(({ id }) => id === 'approve') === true, 'the request for an approval')
  // Nobody opens it alone.
  expect((await post(`/answer/${token}`, question())).status).toBe(404)
  await chat.click('second', asked.id, 'approve')
  const opened = await cardTitled('pve4 may fetch its answer file until')
  expect(opened.id).toBe(asked.id)
  expect(opened.message.fields).toContainEqual({ name: 'Disk that will be ERASED', value: 'S4EVNF0M1' })
  expect((await post('/answer/xxxxxxxxxxxxxxxxxxxx', question())).status).toBe(404)
  expect((await post(`/answer/${token}`, 'no JSON')).status).toBe(400)
  expect((await post(`/answer/${token}`, question('OTHER'))).status).toBe(403)
  expect((await post(`/answer/${token}`, question(''))).status).toBe(403)
  expect((await post(`/answer/${token}`, question('CZJ1', ['aa:bb:cc:dd:ee:ff']))).status).toBe(403)
  expect((await cardTitled('Answer file for pve4 refused (3)')).message.text).toContain('DMI serial CZJ1')
  // A report is refused before the file was sent.
  expect((await post(`/installed/${token}`, report())).status).toBe(404)

  const answers = await Promise.all([1, 2, 3].map(() => post(`/answer/${token}`, question())))
  expect(answers.map(({ status }) => status).sort()).toEqual([200, 403, 403])
  const { text } = answers.find(({ status }) => status === 200)!
  expect(parse(text)).toEqual({
    global: {
      keyboard: 'es',
      country: 'ec',
      fqdn: 'pve4.lab.test',
      mailto: 'admin@lab.test',
      timezone: 'America/Guayaquil',
      'root-password-hashed': hash,
      'reboot-on-error': false,
    },
    network: {
      source: 'from-answer',
      cidr: '10.0.0.4/24',
      gateway: '10.0.0.1',
      dns: '10.0.0.1',
      filter: { ID_NET_NAME_MAC: '*bc24110a0b0c' },
    },
    'disk-setup': { filesystem: 'ext4', filter: { ID_SERIAL_SHORT: 'S4EVNF0M1' } },
    'post-installation-webhook': {
      url: `https://127.0.0.1:${port}/installed/${token}`,
      'cert-fingerprint': expect.stringMatching(/^(?:[\dA-F]{2}:){31}[\dA-F]{2}$/),
    },
  })
  await cardTitled('Installation of pve4 started')

  expect((await post(`/installed/${token}`, report('OTHER'))).status).toBe(404)
  expect((await post(`/installed/${token}`, report())).status).toBe(200)
  expect((await cardTitled('pve4 is installed')).message.text).toContain('10.0.0.4/24')
  expect((await post(`/answer/${token}`, question())).status).toBe(404)
  const messages = JSON.stringify(await chat.messages())
  expect(messages).not.toContain('$6$')
  expect(messages).not.toContain(token)
})

test('no answer file is sent after a window has ended or was closed', async () => {
  const settings = {
    fqdn: 'pve4.lab.test',
    keyboard: 'es',
    country: 'ec',
    timezone: 'UTC',
    mailto: 'a@lab.test',
  } as const
  const window = { by: 'web:admin' as const, target: 'web:general', language: 'en' as const, settings }
  await windows.open('pve4', { ...window, until: Date.now() - 1 }, 'one')
  expect((await post(`/answer/${token}`, question())).status).toBe(404)
  await windows.open('pve4', { ...window, until: Date.now() + 60_000 }, 'two')
  // The same request again, as after a crash, does not send a second file.
  expect((await post(`/answer/${token}`, question())).status).toBe(200)
  await windows.open('pve4', { ...window, until: Date.now() + 60_000 }, 'two')
  expect((await post(`/answer/${token}`, question())).status).toBe(403)
  await windows.open('pve4', { ...window, until: Date.now() + 60_000 }, 'three')
  const older = { ...question(), iso: { release: '8.2', isorelease: '1' } }
  expect((await post(`/answer/${token}`, older)).status).toBe(403)
  expect((await cardTitled('The installer of pve4 got no answer file')).message.text).toContain('Proxmox VE 8.2')
  await chat.say('admin', 'node prepare pve4 open:off')
  await cardTitled('pve4 can no longer fetch its answer file')
  expect((await post(`/answer/${token}`, question())).status).toBe(404)
  await chat.say('operator', 'node prepare pve4 open:30m', 'rights')
  await chat.card(({ error }) => error?.code === 'not-allowed', 'the refusal', 'rights')
})
