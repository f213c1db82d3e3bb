import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { labRoles } from '../../../../src/app/membership.ts'
import type { Message } from '../../../../src/core/message.ts'
import { cutPower } from '../../../../src/simulator/endpoints/nodes/node-power.ts'
import { startUps } from '../../../../src/simulator/ups/nut-server.ts'
import { TestInstallation, until } from '../../../fixtures/test-installation.ts'
import type { Chat } from '../../../fixtures/web-chat.ts'
import { inWholeRun, isWholeRun } from '../../../sample.ts'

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

async function startSimulatedUps() {
  const ups = await startUps(installation.sim.cluster, { pace: 'real' })
  closers.push(() => ups.close())
  return ups
}

async function startQuorum(port: number, countdown: string, more: object): Promise<Chat> {
  const { sim, folder } = installation
  const cluster = {
    name: 'main',
    endpoints: sim.endpoints,
    tokens: { read: sim.readToken, act: sim.token },
    tls: { ca: `${folder}/ca.pem` },
    ups: { address: `127.0.0.1:${port}`, shutdown: { runtimeLeft: '10m', countdown, stableFor: '1s' } },
  }
  const env = await installation.environment('ups', { clusters: [cluster], ...more })
  return installation.both(env)
}

const titled = (pattern: RegExp) => (message: Message) => pattern.test(message.title)
const offersAbort = ({ actions = [], job }: Message) => job === undefined && actions.some(({ id }) => id === 'cancel')

/** The answer to a line, as text. */
async function ask(chat: Chat, line: string): Promise<string> {
  return JSON.stringify(await chat.answerTo('admin', line, line.replaceAll(' ', '-')))
}

describe('a power failure', () => {
  it('is aborted from any channel by an operator, and pages the person on call once', async () => {
    const ups = await startSimulatedUps()
    const chat = await startQuorum(ups.address.port, '5m', {
      channels: [{ post: ['web:ops'] }, { post: ['web:sala'], language: 'es' }, { post: ['web:audit-list'] }],
      people: [{ name: 'Ana', ids: ['web:ana'] }],
      roles: [...labRoles, { role: 'operator', who: ['Ana'] }],
      oncall: { rotation: { everyone: ['Ana'], handoff: 'mon 09:00' } },
    })

    ups.change({ mains: 'off', runtimeSeconds: 550 })
    const countdown = await chat.card(
      (message) => offersAbort(message) && message.incident === undefined,
      'the countdown',
      'sala',
    )
    const page = await chat.card(offersAbort, 'the page', 'ana')
    expect(page.message.text).toMatch(/all guests and nodes: .*\d\d:\d\d:\d\d/)

    await chat.click('viewer', countdown.id, 'cancel')
    await chat.card(({ error }) => error?.code === 'not-allowed', 'the refusal', 'sala')

    await chat.click('operator', countdown.id, 'cancel')
    const aborted = await chat.card(({ text = '' }) => text.startsWith('operator aborted'), 'the other card', 'ops')
    expect(aborted.message.actions?.map(({ id }) => id)).toEqual(['run.cluster.shutdown', 'ack', 'note', 'resolve'])

    ups.change({ mains: 'on' })
    await chat.card(titled(/^Power returned for main/), 'the line about the mains', 'ops')
    expect(await chat.messages('ana')).toHaveLength(1)

    await chat.say('admin', 'audit list', 'audit-list')
    const audit = await chat.card(({ table }) => table !== undefined, 'the audit trail', 'audit-list')
    expect(audit.message.table?.rows).toContainEqual(expect.arrayContaining(['web:operator', 'rejected']))
    expect(audit.message.table?.rows.flat()).not.toContain('ordered')
  })

  it.each(['command', ...inWholeRun('button')])(
    'is acknowledged under its page, and then aborted there by %s',
    async (way) => {
      const ups = await startSimulatedUps()
      const chat = await startQuorum(ups.address.port, '5m', {
        channels: [{ post: ['web:ops'] }],
        people: [{ name: 'Ana', ids: ['web:operator'] }],
        oncall: { rotation: { everyone: ['Ana'], handoff: 'mon 09:00' } },
      })
      for (const node of installation.sim.cluster.nodes) cutPower(installation.sim.cluster, node)

      ups.change({ mains: 'off', runtimeSeconds: 550 })
      const page = await chat.card(offersAbort, 'the page', 'operator')
      const reply = (text: string) =>
        chat.post('/api/messages', { user: 'operator', channel: 'operator', text, thread: page.id })
      await reply('ack')
      await chat.card(
        (shown) => shown.incidentState === 'acknowledged' && offersAbort(shown),
        'the acknowledgement',
        'ops',
      )

      if (way === 'button') await chat.click('operator', page.id, 'cancel')
      else await reply('cluster abort')
      await chat.card(titled(/^Ana aborted the shutdown of main/), 'the answer', 'operator')

      const listMessages = async () => [...(await chat.messages('ops')), ...(await chat.messages('operator'))]
      await until(async () => !(await listMessages()).some(({ message }) => offersAbort(message)), 'the end of Abort')
    },
  )

  wholeRunTest('is not what the cards say when NUT orders a shutdown on mains', async () => {
    const ups = await startSimulatedUps()
    const chat = await startQuorum(ups.address.port, '5m', { channels: [{ post: ['web:ops'] }] })

    // The flag is an order only for a worker that has read the UPS without it.
    ups.change({ mains: 'off' })
    await chat.card(({ incidentState }) => incidentState === 'open', 'a flicker', 'ops')
    ups.change({ mains: 'on' })
    const flicker = await chat.card(({ incidentState }) => incidentState === 'resolved', 'its end', 'ops')

    ups.change({ variables: { 'ups.status': 'FSD OL' } })
    const { id, message } = await chat.card(titled(/^Ordered by NUT/), 'the countdown', 'ops')
    await chat.click('operator', id, 'cancel')
    await chat.card(
      (shown) => shown.incident === message.incident && shown.incidentState === 'resolved',
      'the end',
      'ops',
    )

    const messages = (await chat.messages('ops')).filter((listed) => listed.id.startsWith(id))
    expect(id).not.toBe(flicker.id)
    expect(JSON.stringify([message, messages])).not.toMatch(/power (fail|is back|again|returned)|on battery/i)
  })

  it('shuts the cluster down and starts it although no channel is configured, in the name of the UPS', async () => {
    const ups = await startSimulatedUps()
    const chat = await startQuorum(ups.address.port, '1s', {})
    const hasEnded = (line: string) => (message: Message) =>
      message.request?.line === line && ['ok', 'warning', 'failed'].includes(message.state)

    ups.change({ mains: 'off', runtimeSeconds: 550 })
    const shutdown = await chat.card(hasEnded('cluster shutdown'), 'the end of the shutdown')
    expect(shutdown.message).toMatchObject({ state: 'ok', request: { by: 'UPS' } })

    ups.change({ mains: 'on', runtimeSeconds: 1800 })
    const start = await chat.card(hasEnded('cluster start'), 'the end of the start')
    expect(start.message).toMatchObject({ state: 'ok', request: { by: 'UPS' } })

    expect(await ask(chat, 'job list')).toContain('"UPS"')
    expect(await ask(chat, 'recap')).toMatch(/UPS ran .*Shut down main in a power failure.*UPS ran .*Start main/)
  })
})
