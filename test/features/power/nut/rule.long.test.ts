import { afterEach, beforeEach, expect, it } from 'vitest'
import type { Message } from '../../../../src/core/message.ts'
import { startUps } from '../../../../src/simulator/ups/nut-server.ts'
import { RealNut } from '../../../fixtures/real-nut.ts'
import { TestInstallation } from '../../../fixtures/test-installation.ts'
import type { Chat } from '../../../fixtures/web-chat.ts'
import { isWholeRun } from '../../../sample.ts'

const wholeRunTest = it.runIf(isWholeRun)

let installation: TestInstallation
const closers: (() => Promise<unknown>)[] = []

beforeEach(async () => {
  installation = await TestInstallation.start({ speed: 30 })
  // The lab can power its nodes on.
  installation.isLab = true
})

afterEach(async () => {
  await installation.close()
  for (const close of closers.splice(0)) await close()
})

async function startQuorum(port: number, countdown: string): Promise<Chat> {
  const { sim, folder } = installation
  const cluster = {
    name: 'main',
    endpoints: sim.endpoints,
    tokens: { read: sim.readToken, act: sim.token },
    tls: { ca: `${folder}/ca.pem` },
    ups: { address: `127.0.0.1:${port}`, shutdown: { runtimeLeft: '20m', countdown, stableFor: '1s' } },
  }
  const env = await installation.environment('ups', { clusters: [cluster], channels: [{ post: ['web:general'] }] })
  return installation.both(env)
}

const hasEnded = (line: string) => (message: Message) =>
  message.request?.line === line && ['ok', 'warning', 'failed'].includes(message.state)

const listPower = () => installation.sim.cluster.nodes.map(({ power }) => power)

it("shuts the cluster down at once when NUT's real driver dies at a low battery", async () => {
  const nut = await RealNut.start()
  closers.push(() => nut.close())
  const chat = await startQuorum(nut.address.port, '15m')

  await nut.set({ 'ups.status': 'OB LB' })
  await chat.card(({ title }) => title.includes('is about to shut down'), 'the countdown')
  await nut.killDriver()

  await chat.card(hasEnded('cluster shutdown'), 'the end of the shutdown')
  expect(listPower()).toEqual(['off', 'off', 'off'])
})

wholeRunTest('warns of a left-over FSD, obeys a new one, and calls neither a power failure', async () => {
  const ups = await startUps(installation.sim.cluster, { pace: 'real' })
  closers.push(() => ups.close())
  const forced = { variables: { 'ups.status': 'FSD OL' } }
  ups.change(forced)
  const chat = await startQuorum(ups.address.port, '1s')

  await chat.card(({ title }) => title === 'The UPS of main needs attention', 'the warning')
  await chat.say('viewer', 'ups')
  const answer = await chat.card(({ title }) => title === 'The UPS is on mains power', 'the answer')
  expect(answer.message.state).toBe('warning')

  ups.change({ variables: {} })
  await chat.card(({ title }) => title === 'A warning of the UPS of main has ended', 'the end of the warning')
  ups.change(forced)
  await chat.card(hasEnded('cluster shutdown'), 'the end of the shutdown')
  expect(listPower()).toEqual(['off', 'off', 'off'])

  ups.change({ variables: {} })
  await chat.card(hasEnded('cluster start'), 'the end of the start')
  expect(JSON.stringify(await chat.messages())).not.toMatch(/power fail|power is back|power returned/i)
})
