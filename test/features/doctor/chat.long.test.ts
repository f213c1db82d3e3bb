import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { loadCatalogue } from '../../../src/app/runtime.ts'
import { privilegeScript } from '../../../src/cluster/access/least-privilege.ts'
import type { Message } from '../../../src/core/message.ts'
import { Shell } from '../../fixtures/pveum.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'

/**
 * The whole installation on a cluster where docs/reference/least-privilege.md has been followed, and nothing more was
 * given.
 */
let installation: TestInstallation
let chat: Chat
let shell: Shell
const closers: (() => Promise<unknown>)[] = []
const secret = '11111111-2222-4333-8444-555555555555'

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 60 })
  closers.push(() => installation.close())
  const { access } = installation.sim.cluster.nodes[0]!.config
  access.users.delete('quorum@pve')
  access.roles.delete('Quorum')
  access.roles.delete('QuorumLogs')
  access.acl = []
  shell = new Shell(installation.sim)
  closers.unshift(() => shell.close())
  for (const line of privilegeScript(await loadCatalogue())) await shell.run(line)
  const { tokens } = access.users.get('quorum@pve')!
  for (const token of tokens.values()) token.secret = secret
  chat = await installation.bot('least', { clusters: clusters() })
})

const clusters = () => [
  {
    name: 'main',
    endpoints: installation.sim.endpoints,
    tokens: { read: { id: 'quorum@pve!read', secret }, act: { id: 'quorum@pve!act', secret } },
    tls: { ca: join(installation.folder, 'ca.pem') },
  },
]

afterAll(async () => {
  for (const close of closers) await close()
})

const openWorker = () => installation.localWorker('least', { clusters: clusters() })

/** Types a line, decides what it asks for, and waits for the end of it. */
async function done(line: string, user = 'operator', language = 'en'): Promise<Message> {
  const answerId = await chat.ask(user, line, 'general', language)
  const decided = new Set<string>()
  return until(async () => {
    const card = (await chat.messages()).find(({ id }) => id === answerId)!
    const { state, actions, table } = card.message
    for (const { id } of actions ?? []) {
      if (state !== 'waiting' || decided.has(id) || (id !== 'confirm' && id !== 'approve')) continue
      decided.add(id)
      await chat.click(id === 'confirm' ? user : 'admin', card.id, id)
    }
    return table || ['ok', 'warning', 'failed', 'refused'].includes(state) ? card.message : undefined
  }, `the end of ${line}`)
}

const row = (message: Message, what: string) => message.table?.rows.find(([name]) => name === what)

test('nobody but admins; without a worker the rights of the acting token are not known, and it says what to start', async () => {
  expect(await done('doctor', 'operator')).toMatchObject({ state: 'refused' })
  const card = await done('doctor', 'admin')
  expect(row(card, 'main: Token `act`')?.[1]).toBe('unknown')
  expect(card.fields?.find(({ name }) => name === 'Next step: Token `act`')?.value).toBe('quorum worker')
})

test('with what the script gives, every job is done', async () => {
  const worker = await openWorker()
  closers.unshift(() => worker.close())
  for (const line of [
    'vm create name:web1 iso:debian-12.iso disk:1G',
    'vm clone debian-12-template name:web2',
    'vm clone debian-12-template name:web3 full:true',
    'vm start web2',
    'vm reboot web2',
    'vm shutdown web2',
    'vm start web2',
    'vm stop web2',
    'vm delete web2',
  ]) {
    const card = await done(line)
    expect(card.state, `${line}: ${JSON.stringify(card.error ?? card)}`).toBe('ok')
  }
  const card = await done('doctor', 'admin')
  expect(row(card, 'main: Token `act`')).toEqual(['main: Token `act`', 'pass', 'quorum@pve!act is valid'])
  expect(card.table!.rows.filter(([, verdict]) => verdict === 'FAIL')).toEqual([])
})

test('a privilege that was taken away is told after the next report, in Spanish too', async () => {
  const { roles } = installation.sim.cluster.nodes[0]!.config.access
  roles.get('Quorum')!.delete('VM.Clone')
  expect((await done('vm clone debian-12-template name:web9')).error).toMatchObject({ code: 'forbidden' })
  const { redis } = installation.openKeyspace('least')
  const reportKey = 'least:rights:act:main'
  const earlierReport = await redis.get(reportKey)
  await openWorker()
  await until(async () => (await redis.get(reportKey)) !== earlierReport, 'the next report')

  const card = await done('doctor', 'admin', 'es')
  expect(card.state).toBe('failed')
  expect(row(card, 'main: vm clone')).toEqual(['main: vm clone', 'FALLA', 'a quorum@pve!act le falta VM.Clone en /vms'])
  expect(card.fields).toContainEqual({
    name: 'Siguiente paso: vm clone, vm create',
    value: 'pveum role modify Quorum --append 1 --privs "VM.Clone"',
  })
})
