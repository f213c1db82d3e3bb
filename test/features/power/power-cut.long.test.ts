/**
 * The mains fail and return, with a real bot, a real worker, and NUT as the guide configures it. Nobody types a change.
 */
import { type TestContext, test } from 'vitest'
import { parse } from 'yaml'
import type { Language } from '../../../src/core/language.ts'
import type { SimOptions } from '../../../src/simulator/sim.ts'
import { readGuideFile } from '../../fixtures/nut-guide.ts'
import { RealNut } from '../../fixtures/real-nut.ts'
import { RealUpsmon } from '../../fixtures/real-upsmon.ts'
import { realTakeover, TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'
import { inWholeRun, isWholeRun } from '../../sample.ts'
import { PowerCut } from './power-cut.ts'

const wholeRunTest = test.runIf(isWholeRun)

type Version = NonNullable<SimOptions['pve']>
type Variables = Record<string, string>

const prefix = 'cut'
const speed = 15
/** At this speed a worker can stall for 20 s, and the guide's `forceAfter` has not passed. */
const shutdownSpeed = 5
const jobEndTimeoutMs = 240_000

async function openSite(pve: Version, { onTestFinished }: TestContext) {
  const installation = await TestInstallation.start({ pve, speed: 0 })
  onTestFinished(() => installation.close())
  const cut = await PowerCut.prepare(installation, prefix)
  onTestFinished(() => cut.close())

  const awaitLastCard = (bot: Chat) => until(() => cut.findLastCard(bot), 'the end of the start', jobEndTimeoutMs)
  return { installation, cut, cluster: installation.sim.cluster, awaitLastCard }
}

/**
 * Starts NUT on the machine outside the cluster, with the UPS on mains power. `env` is for the Quorum of that machine.
 */
async function bootMachine(
  { installation, cut }: { installation: TestInstallation; cut: PowerCut },
  { language, fullBattery }: Story,
  { onTestFinished }: TestContext,
) {
  const nut = await RealNut.start({ configuration: 'guide', variables: { ...fullBattery, 'ups.status': 'OL' } })
  onTestFinished(() => nut.close())
  const upsmon = await RealUpsmon.start(nut)
  onTestFinished(() => upsmon.close())

  const { ups } = parse(readGuideFile('quorum.yaml')).clusters[0]
  const otherUps = { ...ups, address: `${nut.address.host}:${nut.address.port}` }
  const settings = cut.buildSettings({ language, poll: '500ms', otherUps })
  return { nut, upsmon, env: await installation.environment(prefix, settings) }
}

interface Story {
  cause: string
  pve: Version
  language: Language
  fullBattery: Variables
  firstToAct: 'quorum' | 'upsmon'
  /** Why the cluster is off, in the answer to `status`. */
  reason: string
  begin(machine: { nut: RealNut; upsmon: RealUpsmon }, cut: PowerCut): Promise<void>
}

const withRuntime = { 'battery.charge': '100', 'battery.runtime': '1800' }
/** The driver adds LB, because of the guide's threshold. */
const lowBattery = { 'battery.charge': '24', 'ups.status': 'OB' }

const stories: Story[] = [
  {
    cause: 'a UPS without a runtime reports a low battery',
    pve: '9.2',
    language: 'en',
    fullBattery: { 'battery.charge': '100' },
    firstToAct: 'upsmon',
    reason: 'its UPS was on battery',
    begin: ({ nut }) => nut.set(lowBattery),
  },
  ...inWholeRun<Story>(
    {
      cause: 'the runtime reaches the rule',
      pve: '8.4',
      language: 'es',
      fullBattery: withRuntime,
      firstToAct: 'quorum',
      reason: 'su UPS funcionaba con',
      begin: ({ nut }) => nut.set({ 'battery.charge': '49', 'battery.runtime': '880', 'ups.status': 'OB' }),
    },
    {
      cause: 'somebody runs upsmon -c fsd',
      pve: '9.2',
      language: 'en',
      fullBattery: withRuntime,
      firstToAct: 'upsmon',
      reason: 'NUT had ordered it',
      async begin({ nut, upsmon }, cut) {
        // An FSD in the worker's first reading is no order. A stored warning shows that it has read the UPS before.
        await nut.set({ 'ups.status': 'OL RB' })
        await until(async () => (await cut.readUpsState()).alerts, 'a reading of the worker')
        await nut.set({ 'ups.status': 'OL' })
        await upsmon.forceShutdown()
      },
    },
  ),
]

const answers = {
  en: { status: 'status', button: 'Start the cluster' },
  es: { status: 'estado', button: 'Encender el clúster' },
}

test.concurrent.for(stories)(
  '$cause, on $pve: the cluster is off before upsmon halts, and comes back as it was',
  async (story, context) => {
    const { expect } = context
    const site = await openSite(story.pve, context)
    const { installation, cut, cluster } = site
    const machine = await bootMachine(site, story, context)
    const { nut, upsmon, env } = machine
    const quorum = installation.pair({ ...env, ...realTakeover })
    const bot = await quorum.begin()
    cluster.clock.setSpeed(shutdownSpeed)

    await story.begin(machine, cut)
    await until(() => cut.isClusterOff() || upsmon.hasHalted(), 'all nodes to be off', jobEndTimeoutMs)
    expect(upsmon.hasHalted()).toBe(false)
    expect((await nut.ask('GET VAR ups ups.status')).includes('FSD')).toBe(story.firstToAct === 'upsmon')

    const { status, button } = answers[story.language]
    await bot.say('ana', status, 'questions')
    const { message } = await bot.card(({ error }) => error !== undefined, 'the answer to status', 'questions')
    expect(message.error).toMatchObject({ code: 'proxmox-unreachable', says: expect.stringContaining(story.reason) })
    expect(message.actions?.map(({ label }) => label)).toEqual([button])

    if (story.firstToAct === 'quorum') await nut.set(lowBattery)
    await upsmon.skipFinalDelay()
    expect(upsmon.hasPowerDownFlag()).toBe(true)
    await Promise.all([quorum.kill9(), upsmon.close(), nut.close()])

    cluster.clock.setSpeed(speed)
    const rebooted = await bootMachine(site, story, context)
    const nextBot = await installation.both(rebooted.env)
    const lastCard = await site.awaitLastCard(nextBot)
    expect(await cut.listFaults(nextBot, lastCard, { allowsHurry: story.firstToAct === 'upsmon' })).toEqual([])
    expect(cut.stoppedNodes.toSorted()).toEqual(['pve1', 'pve2', 'pve3'])
  },
)

wholeRunTest.concurrent(
  'the mains return while the guests stop: no node goes off, and all is put back',
  async (context) => {
    const { expect } = context
    const { installation, cut, cluster, awaitLastCard } = await openSite('9.2', context)
    const settings = cut.buildSettings({ poll: '500ms' })
    const bot = await installation.bot(prefix, settings)
    await installation.localWorker(prefix, settings)
    cluster.clock.setSpeed(speed)
    cluster.listeners.add((event) => {
      if (event.kind === 'guest' && event.change === 'shut-down') cut.restoreMains()
    })

    cut.cutMains()
    expect(await cut.listFaults(bot, await awaitLastCard(bot))).toEqual([])
    expect(cut.site.listNames('shut-down')).not.toEqual([])
    expect(cut.stoppedNodes).toEqual([])
  },
)
