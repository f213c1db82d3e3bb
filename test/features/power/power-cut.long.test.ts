/** The mains fail and return, with a real bot and a real worker. Nobody types a change. */
import { type TestContext, test } from 'vitest'
import type { Language } from '../../../src/core/language.ts'
import type { SimOptions } from '../../../src/simulator/sim.ts'
import { realTakeover, TestInstallation, until } from '../../fixtures/test-installation.ts'
import { PowerCut } from './power-cut.ts'

const prefix = 'cut'
const speed = 15
const jobEndsWithinMs = 150_000
const timeout = 400_000

async function openStory(pve: NonNullable<SimOptions['pve']>, language: Language, { onTestFinished }: TestContext) {
  const installation = await TestInstallation.start({ pve, speed: 0 })
  onTestFinished(() => installation.close())
  const cut = await PowerCut.prepare(installation, prefix)
  onTestFinished(() => cut.close())

  const settings = cut.buildSettings({ language, poll: '500ms' })
  const bot = await installation.bot(prefix, settings)
  await installation.worker(prefix, settings, [], realTakeover)
  const { cluster } = installation.sim
  cluster.clock.setSpeed(speed)

  const awaitLastCard = () => until(() => cut.findLastCard(bot), 'the end of the start', jobEndsWithinMs)
  return { cut, bot, cluster, awaitLastCard }
}

const stories = [
  { pve: '9.2', language: 'en', status: 'status', reason: 'its UPS was on battery', button: 'Start the cluster' },
  { pve: '8.4', language: 'es', status: 'estado', reason: 'su UPS funcionaba con', button: 'Encender el clúster' },
] as const

test.concurrent.for(stories)(
  'on $pve, in $language: the cluster goes down on battery and comes back as it was',
  { timeout },
  async ({ pve, language, status, reason, button }, context) => {
    const { expect } = context
    const { cut, bot, awaitLastCard } = await openStory(pve, language, context)

    cut.cutMains()
    await until(cut.isClusterOff, 'all nodes to be off', jobEndsWithinMs)
    await bot.say('ana', status, 'questions')
    const { message } = await bot.card(({ error }) => error !== undefined, 'the answer to status', 'questions')
    expect(message.error).toMatchObject({ code: 'proxmox-unreachable', says: expect.stringContaining(reason) })
    expect(message.actions?.map(({ label }) => label)).toEqual([button])

    cut.restoreMains()
    expect(await cut.listFaults(bot, await awaitLastCard())).toEqual([])
    expect(cut.stoppedNodes.toSorted()).toEqual(['pve1', 'pve2', 'pve3'])
  },
)

test.concurrent('the mains return while the guests stop: no node goes off, and all is put back', {
  timeout,
}, async (context) => {
  const { expect } = context
  const { cut, bot, cluster, awaitLastCard } = await openStory('9.2', 'en', context)
  cluster.listeners.add((event) => {
    if (event.kind === 'guest' && event.change === 'shut-down') cut.restoreMains()
  })

  cut.cutMains()
  expect(await cut.listFaults(bot, await awaitLastCard())).toEqual([])
  expect(cut.site.listNames('shut-down')).not.toEqual([])
  expect(cut.stoppedNodes).toEqual([])
})
