/**
 * A cluster that takes 3 real seconds for each answer. The stories mostly wait, so they run at the same time, each with
 * a cluster and a Quorum of its own. Those that take minutes run only in the proof.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, type TestContext, test, vi } from 'vitest'
import type { Message } from '../../src/core/message.ts'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import type { SimOptions } from '../../src/simulator/sim.ts'
import { visibleText } from '../card-text.ts'
import { guestsOf } from '../cluster/guests/installation.ts'
import { TestInstallation, until } from '../fixtures/test-installation.ts'
import type { Listed } from '../fixtures/web-chat.ts'
import { isWholeRun } from '../sample.ts'

const slowMs = 3000
const channels = [{ post: ['web:general'] }]
const linesAtOnce = isWholeRun ? 1 : 4
const lookIntervalMs = 500

const proofTest = test.runIf(isWholeRun)

const isAtWork = ({ state }: Message): boolean => state === 'queued' || state === 'running'

async function startSite({ onTestFinished, signal }: TestContext, options: SimOptions) {
  const installation = await TestInstallation.start(options)
  onTestFinished(() => installation.close())

  const { cluster, control, endpoints, fingerprints, root } = installation.sim
  // HA needs this time to elect its master and start its guests.
  await cluster.clock.advance(60)

  const hosts = cluster.nodes.map(({ name }, i) => ({
    name,
    endpoint: endpoints[i],
    tls: { fingerprints: [fingerprints[i]] },
    password: root.password,
  }))
  const power = Object.fromEntries(hosts.map(({ name }) => [name, { webhook: `${control}/api/lab/nodes/${name}` }]))
  const roles = [
    { role: 'admin', who: ['web:admin', 'web:operator', ...everydayLines.map((line) => `web:${authorOf(line)}`)] },
  ]
  const config = { hosts, power, roles, channels }

  // Only in the lab does Quorum follow a clock that runs fast.
  installation.isLab = options.speed !== undefined
  const clock = installation.isLab ? { labTime: () => Math.round(cluster.clock.now() * 1000) } : {}
  await installation.localWorker('slow', config, { root: true, ...clock })
  const chat = await installation.bot('slow', config)
  let channelCount = 0

  async function waitForCard(channel: string, fits: (card: Listed) => boolean): Promise<Message> {
    for (;;) {
      const card = (await chat.messages(channel)).find(fits)
      if (card) return card.message
      await sleep(lookIntervalMs, undefined, { signal })
    }
  }

  /** Types a line in a channel of its own. */
  async function type(line: string, user = 'admin') {
    const channel = `line-${++channelCount}`
    const id = await chat.ask(user, line, channel)
    const waitUntil = (fits: (message: Message) => boolean) =>
      waitForCard(channel, (card) => card.id === id && fits(card.message))
    return { id, waitUntil }
  }

  const answerTo = async (line: string): Promise<Message> =>
    (await type(line, authorOf(line))).waitUntil((card) => !isAtWork(card))

  /** Confirms and approves what a line asks for, and expects its job to end in this state. */
  async function carryOut(line: string, endState: Message['state'] = 'ok'): Promise<Message> {
    const { id, waitUntil } = await type(line)
    const undecided = new Set(['confirm', 'approve'])
    const findDecision = ({ actions }: Message) => actions?.find((action) => undecided.has(action.id))?.id
    const hasEnded = (card: Message) => !isAtWork(card) && card.state !== 'waiting'

    for (;;) {
      const card = await waitUntil((shown) => hasEnded(shown) || findDecision(shown) !== undefined)
      const decision = findDecision(card)
      if (decision === undefined) {
        expect(card.state, `${line}: ${JSON.stringify(card)}`).toBe(endState)
        return card
      }

      undecided.delete(decision)
      await chat.click(decision === 'confirm' ? 'admin' : 'operator', id, decision)
    }
  }

  return {
    cluster,
    type,
    answerTo,
    carryOut,
    findGuest: (name: string) => guestsOf(installation).find((guest) => guest.name === name),
    waitForAlert: (text: RegExp) => waitForCard('general', ({ message }) => text.test(visibleText(message))),
    listAlerts: async () => (await chat.messages()).map(({ message }) => message.title),
    readReadiness: async () => (await fetch(`${chat.http}/readyz`)).status,
  }
}

const everydayLines = [
  'down',
  'status',
  'ha status',
  'vm show web',
  'why web',
  'node status pve2',
  'impact pve1',
  'drill run pve1',
  'node shutdown pve1',
  'node drain pve1',
  'vm migrate web pve3 --explain',
  'vm create app iso:debian-12.iso node:pve2 --explain',
  'ha group create campus nodes:pve2:2,pve3:1 --explain',
  'please give web 8gb of ram',
  'capacity',
  'cluster shutdown',
]

/** Questions stay open here, and would hold back the other lines of their person. */
const authorOf = (line: string): string => `admin${everydayLines.indexOf(line)}`

/** Leaves out what changes with time alone: loads, uptimes, and whether a guest has been asked for its answer yet. */
const toVerdict = ({ state, title, text, error, fields, actions }: Message) => ({
  state,
  title,
  text: text?.replace(/\w+ has the most free memory.*/, ''),
  error: error?.code,
  fields: fields?.map(({ name }) => name).filter((name) => name !== 'Answers'),
  buttons: actions?.map(({ label }) => label),
})

vi.setConfig({ maxConcurrency: 8 })

describe.concurrent('on a slow cluster', () => {
  test('everyday commands give the verdicts of a quick one, and nobody is alerted', async (context) => {
    const site = await startSite(context, { scenario: 'ceph' })
    const quickVerdicts = []
    for (const line of everydayLines) quickVerdicts.push(toVerdict(await site.answerTo(line)))
    expect(quickVerdicts.filter(({ state }) => state === 'failed')).toEqual([])

    site.cluster.answerDelayMs = slowMs
    const first = await site.type('impact pve1')
    const isWaitingCard = (card: Message) => /Waiting for Proxmox/.test(visibleText(card))
    expect(await first.waitUntil((card) => isWaitingCard(card) || !isAtWork(card))).toSatisfy(isWaitingCard)
    expect(quickVerdicts).toContainEqual(toVerdict(await first.waitUntil((card) => !isAtWork(card))))

    const slowVerdicts = []
    for (let i = 0; i < everydayLines.length; i += linesAtOnce) {
      const cards = await Promise.all(everydayLines.slice(i, i + linesAtOnce).map(site.answerTo))
      slowVerdicts.push(...cards.map(toVerdict))
    }
    expect(slowVerdicts).toEqual(quickVerdicts)
    expect(await site.listAlerts()).toEqual([])
    expect(await site.readReadiness()).toBe(200)
  })

  proofTest(
    'nobody is alerted when answers suddenly take 8 s, or when the worker stalls',
    async ({ onTestFinished }) => {
      const installation = await TestInstallation.start({ scenario: 'ceph' })
      onTestFinished(() => installation.close())

      const { cluster } = installation.sim
      let pollCount = 0
      cluster.intercept = ({ path }, carryOut) => {
        if (path.endsWith('/manager_status')) pollCount++
        return carryOut()
      }
      const waitForPolls = (count: number) => {
        pollCount = 0
        return until(() => pollCount >= count, `${count} polls`)
      }

      const [worker, chat] = await Promise.all([
        installation.worker('slow', { channels }),
        installation.bot('slow', { channels }),
      ])
      await waitForPolls(4)
      cluster.answerDelayMs = 8000
      await waitForPolls(8)

      // The stall outlasts the watcher's lease and the time limit of the poll that is under way.
      process.kill(worker.pid, 'SIGSTOP')
      await sleep(25_000)
      process.kill(worker.pid, 'SIGCONT')
      await waitForPolls(4)

      expect((await chat.messages()).map(({ message }) => message.title)).toEqual([])
      expect((await fetch(`${chat.http}/readyz`)).status).toBe(200)
    },
  )

  proofTest('a node joins', async (context) => {
    const site = await startSite(context, { scenario: 'empty', speed: 10 })
    await site.carryOut('cluster create campus first:pve1', 'warning')

    site.cluster.answerDelayMs = slowMs
    await site.carryOut('cluster join pve2', 'warning')
    expect(site.cluster.nodes[1]!.config.corosync?.nodes.map(({ name }) => name)).toEqual(['pve1', 'pve2'])
  })

  proofTest('VMs are created and migrated, and an HA group is made', async (context) => {
    const site = await startSite(context, { scenario: 'ceph', speed: 3, delayMs: slowMs })
    const lines = [
      'vm create app iso:debian-12.iso memory:1G',
      'vm create copy template:debian-12-template',
      'vm migrate web pve3',
      'ha group create campus nodes:pve2:2,pve3:1',
    ]
    await Promise.all(lines.map((line) => site.carryOut(line)))

    expect(site.findGuest('app')?.keys.ide2).toContain('debian-12.iso')
    expect(site.findGuest('copy')?.process).toBeDefined()
    expect(site.findGuest('web')?.node).toBe('pve3')
    expect(await site.listAlerts()).toEqual([])
  })

  proofTest('a drill passes', async (context) => {
    const site = await startSite(context, { scenario: 'ceph', speed: 3, delayMs: slowMs })

    expect((await site.carryOut('drill run pve1')).title).toMatch(/passed/i)
    expect(site.cluster.nodes[0]!.power).toBe('on')
  })

  proofTest('a node is drained and shut down', async (context) => {
    const site = await startSite(context, { scenario: 'ceph', speed: 3, delayMs: slowMs })
    await site.carryOut('node drain pve2')
    await site.carryOut('node shutdown pve2')

    expect(site.cluster.nodes[1]!.power).toBe('off')
    expect(site.findGuest('db')?.process).toBeDefined()
  })

  proofTest('the shutdown of the cluster ends only when its nodes are off', async (context) => {
    const site = await startSite(context, { scenario: 'ceph', speed: 3, delayMs: slowMs })
    await site.carryOut('cluster shutdown')

    expect(site.cluster.nodes.map(({ power }) => power)).toEqual(['off', 'off', 'off'])
  })

  test('a node that fails is announced with its failover', async (context) => {
    const site = await startSite(context, { scenario: 'ceph', speed: 3, delayMs: slowMs })
    // This takes several polls, in which the watcher gets to know the healthy cluster.
    await site.answerTo('impact pve1')

    cutPower(site.cluster, site.cluster.nodes[0]!)
    await site.waitForAlert(/Node pve1 offline: 1 VM recovered elsewhere/)
    await site.waitForAlert(/VM 100 \(web\) started on pve2; downtime/)
    expect(site.findGuest('web')?.node).toBe('pve2')
  })
})
