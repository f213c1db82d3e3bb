/**
 * Shared setup for testing commands that have to wait for earlier ones. It starts a real bot and creates the VMs web1
 * and db1. No worker is running, so jobs stay queued until a test calls `withWorker`.
 */
import { afterAll, afterEach, beforeAll, onTestFinished } from 'vitest'
import { answerCardKey } from '../../src/core/cards/card-keys.ts'
import type { Message } from '../../src/core/message.ts'
import { fail } from '../../src/simulator/base/fault.ts'
import { type LocalBot, TestInstallation, until } from '../fixtures/test-installation.ts'
import { isAnswer } from '../fixtures/web-chat.ts'

export const prefix = 'waiting'
export let installation: TestInstallation
export let bot: LocalBot

export const create = (name: string) => `vm create ${name} node:pve1 iso:debian-12.iso disk:1G`
export const listAnswers = async () => (await bot.messages()).filter(isAnswer)
/** Waits until the chat message with this ID is in one of `states`, and returns it. */
export const cardIn = async (card: string, ...states: Message['state'][]) =>
  (await bot.card(({ state }, { id }) => id === card && states.includes(state), states.join(' or '))).message

/**
 * Returns whether a card is a real reply, as opposed to the placeholder that is shown while a command is planned. A
 * running job counts, because a worker can pick up the job before the test has seen it queued.
 */
function isReply({ state, job }: Message): boolean {
  if (state === 'running') return job !== undefined
  return ['queued', 'waiting', 'refused', 'ok', 'info', 'warning'].includes(state)
}

/** Sends a command and returns the bot's first reply, with the reply's ID. */
export async function type(line: string, user = 'operator', language?: string) {
  const id = await bot.ask(user, line, 'general', language)
  const { message } = await bot.card((card, listed) => listed.id === id && isReply(card), `a reply to ${line}`)
  return { id, ...message }
}

/** Sends several commands as one message, and returns the IDs of their replies in the same order. */
export async function paste(lines: string[], user = 'operator') {
  const event = await bot.say(user, lines.map((line) => `/pve ${line}`).join('\n'))
  const events = lines.map((_, i) => (i === 0 ? event : `${event}#${i + 1}`))
  return events.map((lineEvent) =>
    answerCardKey({ event: lineEvent }, { hash: (value) => installation.recordCrypto.name(value) }),
  )
}

export async function withWorker(work: () => Promise<unknown>) {
  const worker = await installation.localWorker(prefix, {}, { tempo: 10 })
  await work().finally(() => worker.close())
}

/** Makes Proxmox reject every change until the test ends. */
export function failWrites(): void {
  const { cluster } = installation.sim
  cluster.intercept = (call, carryOut) => (call.method !== 'GET' ? Promise.reject(fail('no space')) : carryOut())
  onTestFinished(() => void delete cluster.intercept)
}

/** Returns a list that collects the path of each write request to Proxmox until the test ends. */
export function listWrites(): string[] {
  const { cluster } = installation.sim
  const paths: string[] = []
  cluster.intercept = ({ method, path }, carryOut) => {
    if (method !== 'GET') paths.push(path)
    return carryOut()
  }
  onTestFinished(() => void delete cluster.intercept)
  return paths
}

export async function restartBot(settings: object): Promise<void> {
  await bot.close()
  bot = await installation.bot(prefix, settings)
}

/**
 * Registers the hooks that set `installation` and `bot`, cancel whatever is still waiting after each test, and clean
 * up. Call it at the top of a test file.
 */
export function useWaitingBot(): void {
  beforeAll(async () => {
    installation = await TestInstallation.start({ speed: 100 })
    bot = await installation.bot(prefix)
    const cards = [
      await type(`${create('web1')} vmid:100 start:true tags:web`),
      await type(`${create('db1')} vmid:101`),
    ]
    await withWorker(() => Promise.all(cards.map(({ id }) => cardIn(id, 'ok'))))
  })

  afterEach(async () => {
    // An offer holds nothing up, and only its requester could cancel it.
    const listOpen = async () =>
      (await listAnswers()).filter(({ message }) => ['queued', 'waiting'].includes(message.state) && !message.kind)
    for (const { id, message } of (await listOpen()).reverse()) {
      await bot.click('admin', id, message.form ? 'form.cancel' : 'cancel')
    }
    await until(async () => (await listOpen()).length === 0, 'the end of all work')
  })

  afterAll(() => installation.close())
}
