/**
 * A night on a Ceph cluster, from a phone: a node loses power and a VM is killed while the health checks run. The
 * operator acknowledges, asks an admin and hands the incident to a colleague.
 *
 * `LAB_CARDS=1` prints the cards. `LAB_SHOTS=FOLDER` saves a screenshot of each step of the web chat.
 */
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { cutPower, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { killGuestForMemory } from '../../../src/simulator/faults/guest-faults.ts'
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { startSim } from '../../../src/simulator/sim.ts'
import { inWholeRun } from '../../sample.ts'
import { until } from '../../until.ts'
import { type ChatWindow, type ShownCard, startDiscordChat, startSlackChat, startWebChat } from '../chat-windows.ts'
import { hasBrowser } from '../web/browser.ts'
import { isInView, listFilledButtons } from '../web/measure.ts'
import { LocalInstallation } from './local-installation.ts'

const platforms = { web: startWebChat, Slack: startSlackChat, Discord: startDiscordChat }

const words = {
  en: {
    firstReport: /findings/,
    nodeLost: /Node pve2 offline/,
    guestKilled: /mail1.*stopped/,
    whatIsDown: 'what is down?',
    acknowledge: 'Acknowledge',
    acknowledgedBy: 'acknowledged by',
    staysDown: 'If pve2 stays down',
    askAdmin: 'Ask an admin',
    paging: /Paging ana/,
    paged: /luis asks you to run a command/,
    start: 'Start mail1',
    handOver: 'Hand over',
    handOverToEva: 'Hand over to eva',
    offered: /luis asks you to take over/,
    accept: 'Accept',
    accepted: /eva accepted the handover/,
    resolved: /Resolved.*pve2/,
  },
  es: {
    firstReport: /hallazgos/,
    nodeLost: /pve2 .*(?:fuera de línea|sin conexión)/,
    guestKilled: /mail1.*detuvo/,
    whatIsDown: '¿qué está caído?',
    acknowledge: 'Reconocer',
    acknowledgedBy: 'reconocido por',
    staysDown: 'Si pve2',
    askAdmin: 'Pedir a un administrador',
    paging: /Avisando a ana/,
    paged: /luis te pide que ejecutes un comando/,
    start: 'Iniciar mail1',
    handOver: 'Traspasar',
    handOverToEva: 'Traspasar a eva',
    offered: /luis te pide que asumas/,
    accept: 'Aceptar',
    accepted: /eva aceptó/,
    resolved: /Resuelto.*pve2/,
  },
}

const nights = [
  { chat: 'web', language: 'en' },
  { chat: 'Slack', language: 'en' },
  { chat: 'Discord', language: 'es' },
  ...inWholeRun(
    { chat: 'web', language: 'es' },
    { chat: 'Slack', language: 'es' },
    { chat: 'Discord', language: 'en' },
  ),
] as const

/** At this speed, a round of the health checks takes as long on the cluster's clock as it does on real servers. */
const speed = 15

test.for(nights)('$chat in $language: two failures are two cards', { timeout: 600_000 }, async (night, context) => {
  const { chat, language } = night
  context.skip(chat === 'web' && !hasBrowser)
  const said = words[language]

  const platform = await platforms[chat](['ana', 'luis', 'eva'], language)
  const installation = new LocalInstallation(platform)
  context.onTestFinished(() => installation.close())
  const sim = await startSim({ port: 0, seed: 5, speed, scenario: 'ceph' })
  const { cluster } = sim
  addGuest(cluster, { vmid: 110, name: 'erp', node: 'pve2', state: 'running', keys: { scsi0: 'vms:vm-110-disk-0' } })
  addGuest(cluster, { vmid: 111, name: 'mail1', node: 'pve3', state: 'running', keys: { onboot: 1 } })
  const team = { admin: 'ana', colleague: ['luis:operator', 'eva:operator'], solo: 'name' as const }
  await installation.addCluster('main', sim, { ...platform.setupFlags, ...team, language })
  await installation.start({ health: { every: '10s' } }, speed)

  const openPhone = async (user: string) =>
    new Phone(await platform.openWindow(user, installation.runQuorum), `${language}-${user}`)
  const [luis, ana, eva] = [await openPhone('luis'), await openPhone('ana'), await openPhone('eva')]
  const untilHealthRound = watchHealthRounds(cluster)
  const firstReport = await luis.see(said.firstReport)

  cutPower(cluster, cluster.nodes[1]!)
  const nodeIncident = await luis.see(said.nodeLost)
  killGuestForMemory(cluster, 111)
  const guestIncident = await luis.see(said.guestKilled)
  await luis.send(said.whatIsDown, /erp/)

  const isHeldBy = (user: string) => luis.see(new RegExp(`${said.acknowledgedBy} \\W*${user}`, 'i'), nodeIncident)
  await luis.press(nodeIncident, said.acknowledge)
  await isHeldBy('luis')
  const steps = await luis.ask(nodeIncident, said.staysDown, /erp/)
  await luis.ask(steps, said.askAdmin, said.paging)
  await ana.seeDirectMessage(said.paged)

  await untilHealthRound()
  await luis.ask(guestIncident, said.start, /mail1/)
  await until(() => cluster.nodes[2]!.processes.has(111), 'mail1 to run')
  await luis.send('why erp', /pve2/)

  const colleagues = await luis.ask(nodeIncident, said.handOver, /pve2/)
  await luis.ask(colleagues, said.handOverToEva, /eva/)
  const offer = await eva.seeDirectMessage(said.offered)
  await isHeldBy('luis')
  await eva.press(offer, said.accept)
  await isHeldBy('eva')
  await luis.seeDirectMessage(said.accepted)

  powerOn(cluster, cluster.nodes[1]!)
  await untilHealthRound()
  await luis.send('vm start erp', /erp/)
  await luis.see(said.resolved, nodeIncident)
  await untilHealthRound()

  const channelCards = await luis.listUnaskedCards()
  // In Slack and Discord, the channel begins with the test message of setup.
  const unasked = channelCards.slice(channelCards.findIndex(({ id }) => id === firstReport.id))
  const titles = unasked.map(({ text }) => text.split('\n')[0]).join('\n')
  const request = expect.any(String)
  expect(
    unasked.map(({ id }) => id),
    titles,
  ).toEqual([firstReport.id, nodeIncident.id, guestIncident.id, request])
  expect(platform.violations).toEqual([])
})

/** Returns a function that waits until a whole round of the health checks has run and posted its news. */
function watchHealthRounds(cluster: SimCluster): () => Promise<unknown> {
  let roundCount = 0
  cluster.intercept = ({ path }, carryOut) => {
    // Only the health checks read this, once in each round.
    if (path === '/nodes/pve1/apt/repositories') roundCount++
    return carryOut()
  }

  return () => {
    // The next read is in the middle of a round. That round has ended when the read comes again.
    const wantedCount = roundCount + 2
    return until(() => roundCount >= wantedCount, 'a round of the health checks')
  }
}

/** One person's window. In the web chat it also checks that what the person waits for is on the screen. */
class Phone {
  readonly #window: ChatWindow
  readonly #name: string
  readonly #answerIds = new Set<string>()
  #shotCount = 0

  constructor(window: ChatWindow, name: string) {
    this.#window = window
    this.#name = name
  }

  /** Waits for a card in the channel, or for a new state of a known card. */
  async see(fits: RegExp, known?: ShownCard): Promise<ShownCard> {
    const card = await this.#find(fits, ({ id, place }) => (known ? id === known.id : place === 'channel'))
    await this.#saveScreenshot()
    return card
  }

  /** In the web chat, a person's direct messages are a channel with their name. */
  async seeDirectMessage(fits: RegExp): Promise<ShownCard> {
    const { page } = this.#window
    const channelUrl = page?.url()
    await page?.evaluate((name) => location.assign(`#${name}`), this.#name.slice(3))
    const card = await this.#find(fits, ({ place }) => page !== undefined || place === 'private')
    await this.#saveScreenshot()
    if (card.buttons.length === 0 && channelUrl) await page!.goto(channelUrl)
    return card
  }

  async press(card: ShownCard, label: string): Promise<unknown> {
    const findButton = ({ buttons }: ShownCard) => buttons.find((button) => button.label.startsWith(label))
    const current = await this.#find(/./, (shown) => shown.id === card.id && findButton(shown) !== undefined)
    return findButton(current)!.press()
  }

  /** Presses a button, and returns its answer. */
  ask(card: ShownCard, label: string, fits: RegExp): Promise<ShownCard> {
    return this.#answerTo(() => this.press(card, label), fits)
  }

  async send(line: string, fits: RegExp): Promise<ShownCard> {
    // Only look in the channel, because an update in the incident's thread can name the same guest and arrive first.
    const answer = await this.#answerTo(() => this.#window.type(line), fits, 'channel')
    const sentLine = this.#window.page?.locator('.said', { hasText: line }).last()
    if (sentLine) expect(await isInView(sentLine), `"${line}" is in view`).toBe(true)
    return answer
  }

  /** The cards of the channel that answer none of this person's lines and buttons. Threads do not count. */
  async listUnaskedCards(): Promise<ShownCard[]> {
    const cards = await this.#window.listCards()
    if (process.env.LAB_CARDS) process.stdout.write(`${describeCards(cards)}\n`)
    return cards.filter(({ id, place }) => place === 'channel' && !this.#answerIds.has(id))
  }

  async #answerTo(act: () => Promise<unknown>, fits: RegExp, place?: ShownCard['place']): Promise<ShownCard> {
    const earlierIds = new Set((await this.#window.listCards()).map(({ id }) => id))
    await act()
    const isInPlace = (card: ShownCard) => place === undefined || card.place === place
    const answer = await this.#find(fits, (card) => !earlierIds.has(card.id) && isInPlace(card))
    this.#answerIds.add(answer.id)

    const { page } = this.#window
    if (page) {
      const title = page.locator(`[data-id="${answer.id}"] h2`)
      await expect.poll(() => isInView(title), { message: `${fits} is in view` }).toBe(true)
      expect((await listFilledButtons(page)).length).toBeLessThanOrEqual(1)
    }
    await this.#saveScreenshot()
    return answer
  }

  async #find(fits: RegExp, isCandidate: (card: ShownCard) => boolean): Promise<ShownCard> {
    let cards: ShownCard[] = []
    const findCard = async () => {
      await delay(readingPauseMs)
      cards = await this.#window.listCards()
      return cards.find((card) => isCandidate(card) && fits.test(card.text))
    }

    try {
      return await until(findCard, String(fits), 120_000)
    } catch (cause) {
      throw new Error(`${this.#name} does not see ${fits} among:\n${describeCards(cards)}`, { cause })
    }
  }

  async #saveScreenshot(): Promise<void> {
    const folder = process.env.LAB_SHOTS
    if (folder) await this.#window.page?.screenshot({ path: join(folder, `${this.#name}-${++this.#shotCount}.png`) })
  }
}

/** Reading a whole page without a pause would take the processor from the bot. */
const readingPauseMs = 250

function describeCards(cards: ShownCard[]): string {
  const describe = ({ place, text, buttons }: ShownCard) =>
    `--- ${place}\n${text}\n${buttons.map(({ label }) => `[${label}]`).join(' ')}`
  return cards.map(describe).join('\n')
}
