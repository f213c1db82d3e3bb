import { expect, onTestFinished, test } from 'vitest'
import { readTokenRights } from '../../../src/cluster/access/rights.ts'
import { tokenCheck } from '../../../src/features/doctor/cluster-checks.ts'
import { createTranslator } from '../../../src/features/doctor/say.ts'
import { checkTokens } from '../../../src/features/doctor/token-watch.ts'
import { createProxmox } from '../../../src/proxmox/client.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { fieldOf } from '../../commands/fixtures/ha-harness.ts'
import { answerWith, configOf, day, linesOf, nowOf } from './healthy-cluster.ts'
import { open } from './open-health.ts'

/** The commands of the harness use the token `bot`, so the acting token that is tested belongs to another user. */
async function openTokens() {
  const opened = await open()
  const { harness, services, sim } = opened
  const { endpoints, ca, readToken, accessToken } = harness.sim
  const connect = (token: typeof readToken) => {
    const client = createProxmox({ cluster: 'main', endpoints, auth: { token }, tls: { ca } })
    onTestFinished(() => client.close())
    return client
  }
  const clients = { read: connect(readToken), act: connect(accessToken) }

  const { access } = configOf(sim)
  const user = access.users.get(clients.act.identity.user)!
  const grant = { path: '/', type: 'user' as const, ugid: user.userid, roleid: 'Administrator', propagate: true }
  access.acl.push(grant)

  /** Returns all that has been posted about tokens. */
  const check = async (wait = async () => {}) => {
    await checkTokens({ cluster: 'main', services, clients, channels: [{ target: 'web:ops', language: 'en' }], wait })
    return [...harness.outbox.cards.values()]
      .filter(({ key }) => key.startsWith('token-'))
      .map(({ message }) => message)
  }
  return { ...opened, access, clients, user, token: user.tokens.get('access')!, grant, check }
}

test.each([
  ['has expired', 'token', { expire: 1 }, /pveum user token modify \S+ access --expire 0/],
  ['was deleted', 'user', { tokens: new Map() }, /quorum setup/],
  ['has a disabled user', 'user', { enable: false }, /pveum user modify \S+ --enable 1 --expire 0/],
  ['has an expired user', 'user', { expire: 1 }, /pveum user modify \S+ --enable 1 --expire 0/],
  ['has lost its role', 'grant', { roleid: 'PVEAuditor' }, /lacks VM.PowerMgmt.*pveum role/s],
] as const)('an acting token that %s is posted once, and once when it works again', async (_, part, change, repair) => {
  const opened = await openTokens()
  const { harness, health, round, check } = opened
  expect(await check()).toEqual([])

  const before = { ...opened[part] }
  Object.assign(opened[part], change)
  await check()
  expect(await check()).toMatchObject([{ state: 'failed', text: expect.stringMatching(repair) }])
  expect(await harness.say('status')).toMatchObject({ state: 'warning', title: expect.stringContaining('token "act"') })
  expect(linesOf(await health())).toEqual([expect.stringMatching(repair)])
  expect(await round()).toEqual([])

  Object.assign(opened[part], before)
  await check()
  expect((await check()).map(({ state }) => state)).toEqual(['failed', 'ok'])
  expect((await harness.say('status')).state).toBe('ok')
})

test('a refusal that passes and a cluster that is off are no failing token', async () => {
  const { sim, token, check } = await openTokens()
  token.expire = 1
  expect(await check(async () => void Object.assign(token, { expire: 0 }))).toEqual([])

  for (const node of sim.nodes) cutPower(sim, node)
  expect(await check()).toEqual([])
})

test('a token that is limited to guests fails only with a UPS rule, and then no shutdown is promised', async () => {
  const { harness, grant, check } = await openTokens()
  grant.roleid = 'PVEVMAdmin'
  expect(await check()).toEqual([])

  harness.power.rule = { runtimeLeftMs: 600_000, countdownMs: 60_000, forceAfterMs: 60_000, stableForMs: 60_000 }
  harness.power.ups = { state: 'read', source: 'mains', isBatteryLow: false }
  expect(await check()).toMatchObject([{ text: expect.stringContaining('Sys.PowerMgmt') }])

  const card = await harness.say('ups')
  expect(card.state).toBe('warning')
  expect(fieldOf(card, 'In a power cut')).toContain('shut the cluster down by hand')
})

test('a read token that is refused is left to its incident, and one that sees no guest is posted', async () => {
  const { access, services, check } = await openTokens()
  const token = access.users.get('quorum@pve')!.tokens.get('read')!
  token.expire = 1
  expect(await check()).toEqual([])
  expect((await services.health.tokens('main')).faults).toMatchObject([{ kind: 'read' }])

  token.expire = 0
  access.acl.push({ path: '/vms', type: 'token', ugid: 'quorum@pve!read', roleid: 'NoAccess', propagate: true })
  expect(await check()).toMatchObject([{ text: expect.stringContaining('lacks VM.Audit') }])
})

test('the date of the user counts too, and one that is hidden is named by doctor alone', async () => {
  const { sim, user, clients, health } = await openTokens()
  const examine = async () =>
    tokenCheck('act', await readTokenRights(clients.act, () => undefined), createTranslator('en'))
  user.expire = Math.floor(nowOf(sim)) + 22 * day
  expect(linesOf(await health())).toEqual([])

  user.expire -= 10 * day
  expect(linesOf(await health())).toEqual([expect.stringMatching(/valid only until .*pveum user modify/)])
  expect((await examine()).verdict).toBe('warn')

  answerWith(sim, /access\/users$/, [])
  expect((await health()).state).toBe('ok')
  expect(await examine()).toMatchObject({ verdict: 'pass', found: expect.stringContaining('could not be read') })
})
