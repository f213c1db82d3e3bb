import { describe, expect, onTestFinished, test } from 'vitest'
import { parseRedisUrl } from '../../../src/config.ts'
import type { Message } from '../../../src/core/message.ts'
import { connect } from '../../../src/engine/store/redis.ts'
import { visibleText } from '../../card-text.ts'
import { realTakeover, TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'

/**
 * A cluster, a Redis and a bot for one story: two installations on one cluster would take each other's numbers. The
 * stories run one after the other, since their simulators and bots share this process: started together, they starve
 * each other on a busy machine.
 */
async function openInstallation({ settings = {}, speed = 1 } = {}) {
  const installation = await TestInstallation.start({ speed })
  onTestFinished(() => installation.close())
  return { installation, bot: await installation.bot('q', settings) }
}

const guests = async (installation: TestInstallation, name: string) => {
  const state = (await (await fetch(`${installation.sim.control}/api/lab`)).json()) as {
    guests: { name: string; vmid: number }[]
  }
  return state.guests.filter((guest) => guest.name === name)
}

const endsOf = (installation: TestInstallation, type: string) =>
  installation.sim.cluster.nodes
    .flatMap(({ tasks }) => tasks)
    .filter((task) => task.type === type)
    .map(({ exitstatus }) => exitstatus)

/**
 * Stops the cluster's clock in the middle of the copy, so that the task still runs however long the next steps take.
 */
async function cloneHalfway(installation: TestInstallation, bot: Chat, name: string) {
  const { clock } = installation.sim.cluster
  await bot.say('operator', `vm clone 9000 name:${name} full:true`)
  await until(() => endsOf(installation, 'qmclone').length > 0, `the task that copies ${name}`, 20_000)

  clock.setSpeed(0)
  await clock.advance(10)

  const isCopying = ({ title, progress }: Message) => title.includes(name) && (progress?.stepPercent ?? 0) > 0
  return bot.card(isCopying, `${name} to be copied`, 'general', 20_000)
}

describe('worker processes', () => {
  test('one that is frozen in the middle: another takes over, one machine, and the thawed one does nothing more', async () => {
    const { installation, bot } = await openInstallation()
    const first = await installation.worker('q')
    const { message } = await cloneHalfway(installation, bot, 'frozen.test')
    process.kill(first.pid, 'SIGSTOP')
    const redis = connect(parseRedisUrl(installation.redis.url), 'queue', () => {})
    const lock = `q:jobs:${message.job}:lock`
    const token = await redis.get(lock)
    const second = await installation.worker('q', {}, [], realTakeover)
    await until(async () => ![null, token].includes(await redis.get(lock)), 'the second to take over')
    process.kill(first.pid, 'SIGCONT')
    installation.sim.cluster.clock.setSpeed(30)
    const ok = await bot.card(({ state }) => state === 'ok', 'the end', 'general', 25_000)
    // Its last word, whatever it had under way.
    await first.stop()
    await second.stop()
    expect((await bot.messages()).find(({ id }) => id === ok.id)).toMatchObject({ message: { state: 'ok' } })
    expect(await guests(installation, 'frozen.test')).toHaveLength(1)
    expect(endsOf(installation, 'qmclone')).toEqual(['OK'])
    redis.disconnect()
    await bot.close()
  })

  test('a click on Cancel reaches the process that runs the job: the Proxmox task is stopped, the rest is listed', async () => {
    const { installation, bot } = await openInstallation()
    const worker = await installation.localWorker('q')
    const card = await cloneHalfway(installation, bot, 'dropped.test')
    expect(await bot.click('operator', card.id, 'cancel')).toBe(202)
    await until(
      () =>
        endsOf(installation, 'qmclone')[0] !== undefined ||
        installation.sim.cluster.clock.advance(0.1).then(() => false),
      'the task to stop',
    )
    installation.sim.cluster.clock.setSpeed(1)
    const { message } = await bot.card(({ state }) => state === 'warning', 'the end', 'general', 25_000)
    expect(message).toMatchObject({ title: expect.stringContaining('Cancelled'), text: 'Stopped by operator.' })
    const left = message.fields?.find(({ name }) => name === 'Left on the cluster')?.value
    expect(endsOf(installation, 'qmclone')).toEqual([expect.stringContaining('interrupted by signal')])
    const machines = await guests(installation, 'dropped.test')
    expect(left).toBe(machines.length === 0 ? 'nothing' : `machine ${machines[0]!.vmid} (dropped.test) on pve1`)
    await worker.close()
    await bot.close()
  })

  test('a job that failed for want of space runs again by its button, on the same card, once there is space', async () => {
    const { installation, bot } = await openInstallation({ speed: 20 })
    await bot.say('operator', 'vm create roomy node:pve1 disk:Storage:8G vmid:203')
    const { id } = await bot.card(({ state }) => state === 'queued', 'the order', 'general', 20_000)
    const array = installation.sim.cluster.shared.get('lvm:vg_array')!
    array.baseUsed = array.total
    const worker = await installation.localWorker('q')
    const failed = await bot.card(({ state }) => state === 'failed', 'the failure', 'general', 20_000)
    expect(failed).toMatchObject({ id, message: { error: { code: 'too-little-space' } } })
    array.baseUsed = 0
    await Promise.all([bot.click('operator', id, 'retry'), bot.click('operator', id, 'retry')])
    const ok = await bot.card(({ state }) => state === 'ok', 'the second run', 'general', 20_000)
    expect(ok.id).toBe(id)
    expect(ok.message.job).toBe(`${failed.message.job}-r1`)
    expect(await guests(installation, 'roomy')).toHaveLength(1)
    await worker.close()
    await bot.close()
  })

  test('two nodes are shut down at once: the second job sees that quorum would be lost now, and asks again', async () => {
    const settings = { roles: [{ role: 'admin', who: ['web:admin', 'web:colleague'] }] }
    const people = ['admin', 'colleague']
    const { installation, bot } = await openInstallation({ settings, speed: 20 })
    const questions = []
    for (const [i, node] of ['pve2', 'pve3'].entries()) {
      await bot.say(people[i]!, `node shutdown ${node}`)
      const isAsked = ({ title, actions }: Message) => title.includes(node) && actions?.[0]?.id === 'confirm'
      questions.push(await bot.card(isAsked, `the question about ${node}`, 'general', 20_000))
    }
    for (const { message } of questions) expect(visibleText(message)).toMatch(/one more failure/i)
    for (const [i, { id }] of questions.entries()) await bot.click(people[i]!, id, 'confirm')
    const worker = await installation.localWorker('q', settings)
    const again = await bot.card(
      ({ text }) => text?.includes('The plan has changed') === true,
      'a new question',
      'general',
      40_000,
    )
    expect(visibleText(again.message)).toMatch(/1 of 3/)
    expect(installation.sim.cluster.nodes.filter(({ power }) => power === 'on')).toHaveLength(2)
    await worker.close()
    await bot.close()
  })

  test('an approval counts no more when the approver has lost the role before the job runs', async () => {
    const { installation, bot } = await openInstallation({ speed: 20 })
    // The worker has been told of the new configuration already.
    const worker = await installation.localWorker('q', { roles: [{ role: 'operator', who: ['web:operator'] }] })
    await bot.say('operator', 'vm create doomed node:pve1 disk:1G')
    await bot.card(({ state }) => state === 'ok', 'the machine', 'general', 20_000)
    await bot.say('operator', 'vm delete doomed')
    const asked = await bot.card(({ actions }) => actions?.[0]?.id === 'confirm', 'the question', 'general', 20_000)
    await bot.click('operator', asked.id, 'confirm')
    await bot.card(({ actions }) => actions?.[0]?.id === 'approve', 'the wait for an approval', 'general', 20_000)
    await bot.click('admin', asked.id, 'approve')
    const failed = await bot.card(({ state }) => state === 'failed', 'the refusal', 'general', 20_000)
    expect(failed).toMatchObject({ id: asked.id, message: { error: { code: 'not-allowed' } } })
    expect(await guests(installation, 'doomed')).toHaveLength(1)
    await worker.close()
    await bot.close()
  })
})
