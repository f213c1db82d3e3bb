import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest'
import { refuseIfPowered } from '../../../src/cluster/nodes/membership/dead-nodes.ts'
import { openPowerWebhook } from '../../../src/cluster/nodes/power-webhook.ts'
import { RedfishDevice } from '../../../src/cluster/nodes/redfish.ts'
import { Secret } from '../../../src/core/secret.ts'
import { authority, RedfishStandIn } from './redfish-stand-in.ts'

const machine = { isOn: true }
let bmc: RedfishStandIn
beforeEach(async () => {
  machine.isOn = true
  bmc = await RedfishStandIn.start(machine)
})
afterEach(() => bmc.close())

const device = (settings = {}) =>
  new RedfishDevice({
    url: bmc.url,
    user: bmc.login.user,
    password: new Secret(bmc.login.password),
    tls: { fingerprints: [bmc.fingerprint] },
    ...settings,
  })

test.each([{}, { usesActionInfo: true, resetTypes: ['ForceOn', 'ForceOff'] }, { redirectsToSlash: true }])(
  'a BMC is tested without harm and switches both ways, also twice: %j',
  async (habits) => {
    Object.assign(bmc, habits)
    await device().test()
    expect(machine.isOn).toBe(true)
    for (const state of ['off', 'off', 'on', 'on'] as const) {
      await device().switchTo(state)
      expect(machine.isOn).toBe(state === 'on')
    }
  },
)

test.each([
  ['On', 'node-still-powered'],
  ['PoweringOn', 'node-still-powered'],
  ['PoweringOff', 'node-still-powered'],
  ['Paused', 'node-still-powered'],
  ['Off', 'accepted'],
])('a node whose BMC reports %s, taken for dead: %s', async (state, expected) => {
  bmc.powerState = state
  const powerDevices = { powerControl: () => ({ restore: 'redfish' }), readPower: () => device().readState() }
  const result = await refuseIfPowered(powerDevices as never, ['pve1']).then(
    () => 'accepted',
    ({ code }) => code,
  )
  expect(result).toBe(expected)
})

test('a BMC is trusted by its authority', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'quorum-bmc-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const ca = join(folder, 'ca.pem')
  await writeFile(ca, authority.pem)
  expect(await device({ tls: { ca } }).readState()).toBe('on')
})

test('a BMC whose certificate is not trusted never gets the login', async () => {
  for (const tls of [undefined, { fingerprints: [authority.fingerprint] }]) {
    await expect(device({ tls }).test()).rejects.toMatchObject({ reason: 'certificate' })
  }
  expect(bmc.requestCount).toBe(0)
})

test.each([
  ['login', { isReadOnly: true }],
  ['no-reset-type', { resetTypes: ['On', 'PushPowerButton'] }],
  ['not-redfish', { members: [] }],
])('the test of a BMC finds: %s', async (reason, habits) => {
  Object.assign(bmc, habits)
  await expect(device().test()).rejects.toMatchObject({ reason })
})

test('the BMC of a server that is off fails the test, and stays off', async () => {
  machine.isOn = false
  await expect(device().test()).rejects.toMatchObject({ reason: 'other-server' })
  expect(machine.isOn).toBe(false)
})

test('of several systems only a named one is switched', async () => {
  bmc.members.push('/redfish/v1/Systems/2')
  await expect(device().switchTo('off')).rejects.toMatchObject({ reason: 'several-systems' })
  await device({ url: `${bmc.url}${bmc.members[0]}` }).switchTo('off')
  expect(machine.isOn).toBe(false)
})

test('a webhook gets the login of its address as a header, and its test sends no request', async () => {
  const logins: unknown[] = []
  const server = createServer((request, response) => {
    logins.push(request.headers.authorization)
    response.end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const webhook = openPowerWebhook(`http://ana:p%40ss%@127.0.0.1:${(server.address() as AddressInfo).port}/`)
  await webhook.test()
  await webhook.switchTo('on')
  expect(logins).toEqual([`Basic ${btoa('ana:p@ss%')}`])
  await once(server.close(), 'close')
  await expect(webhook.test()).rejects.toMatchObject({ message: 'unreachable' })
})
