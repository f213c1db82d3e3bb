import { afterAll, beforeAll, expect, test } from 'vitest'
import { realTakeover, shortTakeoverMs, TestInstallation, until } from '../../fixtures/test-installation.ts'
import { type Chat, isAnswer } from '../../fixtures/web-chat.ts'
import { isWholeRun } from '../../sample.ts'

/** Worlds side by side, and how often the process with the workers of all is killed. */
const worlds = isWholeRun ? 10 : 3
const kills = isWholeRun ? 3 : 2
/** Until both jobs of a round have ended undisturbed; later kills would prove nothing. */
const longestMs = 3500
/** Simulated seconds a second: a machine is made in about half a second, so that kills fall into every step. */
const speed = 4

let installation: TestInstallation

beforeAll(async () => {
  installation = await TestInstallation.start({ speed })
})

afterAll(() => installation.close())

/** Numbers from 0 to 1 that are the same in each run, so that a failure can be looked at again. */
function* draws(seed: number) {
  let state = seed
  for (;;) {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    yield state / 2 ** 32
  }
}

const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

/** The guests of that name, as the cluster itself has them. */
async function guests(name: string) {
  const state = (await (await fetch(`${installation.sim.control}/api/lab`)).json()) as {
    guests: { name: string; vmid: number }[]
  }
  return state.guests.filter((guest) => guest.name === name)
}

/** The bot's card of the job that makes this machine. */
const ended = (chat: Chat, name: string) =>
  chat.card(
    ({ state, title }) => (state === 'ok' || state === 'failed') && title.includes(name),
    `the end of ${name}`,
    'general',
    120_000,
  )

test(`kill -9 of the worker at ${worlds * kills} random moments of a create and a clone: one machine each, all ok`, async () => {
  const random = draws(7)
  const prefixes = Array.from({ length: worlds }, (_, world) => `world-${world}`)
  const bots = await Promise.all(prefixes.map((prefix) => installation.bot(prefix)))

  const names: string[][] = prefixes.map(() => [])
  let worker = await installation.workers(prefixes)
  for (let kill = 0; kill < kills; kill++) {
    const end = pause(longestMs)
    const said = bots.map(async (bot, world) => {
      const round = [`made-${world}-${kill}.test`, `cloned-${world}-${kill}.test`] as const
      names[world]!.push(...round)
      // The end comes for all at once, and finds each in another moment.
      await pause((random.next().value as number) * longestMs)
      await bot.say('operator', `vm create ${round[0]} node:pve2 disk:2G iso:debian-12.iso`)
      await bot.say('operator', `vm clone 9000 name:${round[1]} full:true`)
    })
    await Promise.all([end, ...said])
    await worker.kill9()
    // It takes up what its forerunner left, beside the next round, and may be killed in the middle of that too.
    const isLastWorker = kill === kills - 1
    if (isLastWorker && !isWholeRun) await Promise.all(prefixes.map((prefix) => installation.expireLocks(prefix)))
    worker = await installation.workers(prefixes, isLastWorker ? realTakeover : {})
  }
  // Nothing dies any more: what still waits for its turn at the template need not take its time.
  installation.sim.cluster.clock.setSpeed(100)
  // One at a time, because polling all bots at once takes the processor from the simulator, which shares their process.
  const ends = []
  for (const [world, bot] of bots.entries()) {
    for (const name of names[world]!) {
      const { state, error } = (await ended(bot, name)).message
      ends.push({ name, state, error, machines: (await guests(name)).length })
    }
  }
  expect(ends).toHaveLength(worlds * kills * 2)
  expect(ends.filter(({ state, machines }) => state !== 'ok' || machines !== 1)).toEqual([])
  await Promise.all([worker.stop(), ...bots.map((bot) => bot.close())])
})

test('Redis killed -9 and started again in the middle of a job: one machine, job and message ok', async () => {
  const bot = await installation.both(await installation.environment('redis-gone'), { takeoverMs: shortTakeoverMs })
  await bot.say('operator', 'vm create survivor node:pve1 disk:8G')
  await bot.card(({ progress }) => progress?.label !== undefined, 'the job to run')
  await installation.redis.kill9()
  const refused = await bot.post('/api/messages', { user: 'operator', channel: 'general', text: 'vm list' })
  expect(refused.status).toBe(503)
  expect(await refused.json()).toMatchObject({ error: { code: 'redis-gone' } })
  await installation.redis.restart()
  await bot.card(({ state }) => state === 'ok', 'the job to end well', 'general', 90_000)
  expect(await guests('survivor')).toHaveLength(1)
  await until(
    async () => (await bot.messages()).filter(({ message }) => message.state === 'ok').length === 1,
    'one card',
  )
  await bot.close()
})

test('kill -9 of the bot and the worker while lines wait, typed ahead and pasted: each takes effect once, in order', async () => {
  const { clock, nodes } = installation.sim.cluster
  const listLines = (name: string) => [
    `/pve vm create ${name} node:pve1 disk:local-lvm:1G`,
    `/pve vm snapshot ${name} before`,
    `/pve vm disk resize ${name} +1G`,
    `/pve vm snapshot ${name} after`,
  ]
  const env = await installation.environment('waiting')
  let pair = installation.pair(env)
  let bot = await pair.begin()
  const listStates = async () => (await bot.messages()).filter(isAnswer).map(({ message }) => message.state)
  const count = async (state: string) => (await listStates()).filter((one) => one === state).length

  async function killAndRestart(): Promise<void> {
    clock.setSpeed(0)
    await pair.kill9()
    await installation.expireLocks('waiting')
    pair = installation.pair(env)
    bot = await pair.begin()
    clock.setSpeed(speed)
  }

  clock.setSpeed(0)
  for (const line of listLines('typed')) await bot.say('operator', line)
  await bot.say('admin', listLines('pasted').join('\n'))
  await until(async () => (await count('queued')) >= 6, 'the lines to wait')
  await killAndRestart()

  // The second kill comes just as a job has ended, and the next line is taken up.
  await until(async () => (await count('ok')) >= 3, 'a line that has waited to end')
  await killAndRestart()

  await until(async () => (await count('queued')) + (await count('running')) === 0, 'all lines to end')
  expect(await listStates()).toEqual(Array(8).fill('ok'))
  for (const name of ['typed', 'pasted']) {
    const [guest, ...twins] = await guests(name)
    expect(twins).toEqual([])

    const { keys, snapshots } = nodes[0]!.config.guests.get(guest!.vmid)!
    const sizes = [...snapshots, { name: 'now', keys }].map(
      (one) => `${one.name} ${/size=(\w+)/.exec(`${one.keys.scsi0}`)?.[1]}`,
    )
    expect(sizes).toEqual(['before 1G', 'after 2G', 'now 2G'])
    const tasks = nodes[0]!.tasks.filter(({ id }) => id === String(guest!.vmid))
    expect(tasks.map(({ type }) => type)).toEqual(['qmcreate', 'qmsnapshot', 'resize', 'qmsnapshot'])
  }

  // A Confirm that waits for a later line is stored with its order, and needs no second click.
  const { vmid } = (await guests('typed'))[0]!
  const listLaterTasks = () => nodes[0]!.tasks.filter(({ id }) => id === String(vmid)).slice(4)
  clock.setSpeed(0)
  const question = await bot.ask('operator', 'vm delsnapshot typed before', 'general')
  await bot.card(({ state }, { id }) => id === question && state === 'waiting', 'the question')
  await bot.say('operator', 'backup run typed')
  await bot.click('operator', question, 'confirm')
  await until(async () => (await count('waiting')) === 0 && listLaterTasks().length > 0, 'the confirmation')
  await killAndRestart()

  await until(async () => (await count('ok')) === 10, 'both lines to end')
  expect(listLaterTasks().map(({ type }) => type)).toEqual(['vzdump', 'qmdelsnapshot'])
  await pair.kill9()
})
