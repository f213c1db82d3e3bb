/**
 * Plays the main job and the failure of a node through a real bot and worker, and collects every card that appears on
 * the way, in each state that it goes through.
 */
import { expect } from 'vitest'
import { labRoles } from '../../../src/app/membership.ts'
import type { Language } from '../../../src/core/language.ts'
import type { Message } from '../../../src/core/message.ts'
import { cutPower, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { nodeByName } from '../../../src/simulator/model/model.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { formCluster } from '../../../src/simulator/system/hosts.ts'
import { visibleText } from '../../card-text.ts'
import { ownAddresses, TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat, Listed } from '../../fixtures/web-chat.ts'

export interface SeenCard {
  /** The line or event that the story had reached. */
  scene: string
  message: Message
}

const stepTimeoutMs = 60_000

/** Types and clicks as an admin, and remembers each new state of each card while it waits. */
class CardCollector {
  readonly #cardsByText = new Map<string, SeenCard>()
  readonly #chat: Chat
  readonly #language: Language
  scene = ''

  constructor(chat: Chat, language: Language) {
    this.#chat = chat
    this.#language = language
  }

  get cards(): SeenCard[] {
    return [...this.#cardsByText.values()]
  }

  async waitFor(what: string, fits: (message: Message, listed: Listed) => boolean): Promise<Listed> {
    const find = async () => (await this.#read()).findLast((listed) => fits(listed.message, listed))
    return until(find, `${what} (${this.scene})`, stepTimeoutMs).catch((error: Error) => {
      const newest = this.cards.slice(-12).map(({ message }) => visibleText(message))
      throw new Error(`${error.message}; the newest cards are:\n${newest.join('\n\n')}`)
    })
  }

  async #read(): Promise<Listed[]> {
    const cards = (await this.#chat.messages()).filter(({ author }) => author === 'quorum')
    for (const { id, message } of cards) {
      // A new percentage, time or step doesn't make a new state.
      const { progress: _progress, ...rest } = message
      const text = `${id} ${visibleText(rest).replace(/\d+/g, '')}`
      this.#cardsByText.getOrInsert(text, { scene: this.scene, message })
    }
    return cards
  }

  /** Types a line, agrees to its questions, and returns its card once that has ended or shows a form. */
  async type(line: string, approver = 'operator'): Promise<Message> {
    this.scene = line
    return this.follow(await this.#chat.ask('admin', line, 'general', this.#language), approver)
  }

  async follow(id: string, approver = 'operator'): Promise<Message> {
    let lastRevision = 0
    for (;;) {
      const isNewRest = ({ state }: Message, listed: Listed) =>
        listed.id === id && listed.revision > lastRevision && state !== 'queued' && state !== 'running'
      const { message, revision } = await this.waitFor('the card', isNewRest)
      lastRevision = revision

      const decision = message.actions?.find((action) => action.id === 'confirm' || action.id === 'approve')
      if (!decision) return message
      await this.#chat.click(decision.id === 'confirm' ? 'admin' : approver, id, decision.id)
    }
  }

  async do(line: string): Promise<void> {
    const card = await this.type(line)
    expect(['ok', 'warning'], visibleText(card)).toContain(card.state)
  }
}

async function playJoin(language: Language): Promise<SeenCard[]> {
  const installation = await TestInstallation.start({ scenario: 'empty', speed: 20, ...ownAddresses() })
  try {
    const { sim, folder } = installation
    formCluster(sim.cluster.nodes.slice(0, 2), 'office')
    for (const { shadow } of sim.cluster.nodes) shadow.set('root@pam', 'the-root-password')

    const tls = { ca: `${folder}/ca.pem` }
    const toHost = (index: number) => ({
      name: `pve${index + 1}`,
      endpoint: sim.endpoints[index],
      password: 'the-root-password',
      tls,
    })
    const tokens = { read: sim.readToken, act: sim.token }
    const env = await installation.environment('join', {
      clusters: [{ name: 'main', endpoints: sim.endpoints.slice(0, 1), tokens, tls }],
      hosts: [0, 1, 2].map(toHost),
      roles: [...labRoles, { role: 'admin', who: ['web:second'] }],
    })
    const admin = new CardCollector(await installation.both(env, {}, { root: true }), language)

    await admin.type('cluster join')
    await admin.type('cluster join pve1', 'second')
    expect((await admin.type('cluster join pve3', 'second')).state).toBe('ok')
    return admin.cards
  } finally {
    await installation.close()
  }
}

async function playGuests(language: Language): Promise<SeenCard[]> {
  const installation = await TestInstallation.start({ speed: 20 })
  installation.isLab = true
  try {
    const { cluster, endpoints, readToken, token } = installation.sim
    const tls = { ca: `${installation.folder}/ca.pem` }
    const config = {
      clusters: [{ name: 'main', endpoints, tokens: { read: readToken, act: token }, tls, poll: '250ms' }],
      channels: [{ cluster: 'main', post: ['web:general'], language }],
    }
    const labTime = () => Math.round(cluster.clock.now() * 1000)
    const [chat] = await Promise.all([
      installation.bot('guests', config, { labTime }),
      installation.localWorker('guests', config, { labTime }),
    ])
    const admin = new CardCollector(chat, language)

    await admin.type('vm create')
    await admin.type('vm create web1 iso:debain-12.iso')
    await admin.do('vm create web1 node:pve1 iso:debian-12.iso storage:Storage start:true')
    await admin.do('vm create app1 template:debian-12-template node:pve1 storage:Storage')
    await admin.do('ha add web1')
    await admin.type('ha group create')
    await admin.do('ha group create web nodes:pve1:2,pve2:1 guests:web1')
    await admin.type('ha group set web guests:app1')
    await admin.do('ha group set web nodes:pve1:3,pve2:2,pve3:1')
    await admin.type('ha groups')
    await admin.type('drill run')
    await admin.do('drill run pve1')

    // Fail a node that has a guest under HA, and more guests without HA than a card can name.
    const pve1 = nodeByName(cluster, 'pve1')!
    for (let number = 1; number <= 12; number++) {
      addGuest(cluster, { vmid: 200 + number, name: `accounting-${number}`, node: 'pve1', state: 'running', keys: {} })
    }
    const failsAt = cluster.clock.now() + 120
    await until(() => cluster.clock.now() > failsAt, 'the watcher to see the guests')

    admin.scene = 'pve1 loses power'
    cutPower(cluster, pve1)
    const incident = await admin.waitFor('the alert', ({ incidentState }) => incidentState === 'open')
    for (const line of ['status', 'down', 'why pve1', 'node status pve1', 'incident show']) await admin.type(line)

    admin.scene = 'acknowledged'
    await chat.click('operator', incident.id, 'ack')
    await admin.waitFor(
      'the failover',
      ({ event }, { threadId }) => threadId === incident.id && event?.kind === 'guest.recovered',
    )
    await admin.type('vm start accounting-1')

    admin.scene = 'pve1 is back'
    powerOn(cluster, pve1)
    const findStartButton = ({ actions }: Message) => actions?.find(({ label }) => /^(?:Start|Iniciar) 12 /.test(label))
    const back = await admin.waitFor(
      'the button',
      (message, { id }) => id === incident.id && !!findStartButton(message),
    )
    const press = () => chat.click('admin', incident.id, findStartButton(back.message)!.id)
    expect((await admin.follow(await chat.waitForAnswer(press, 'the start', 'general'))).state).toBe('ok')

    admin.scene = 'resolved'
    await admin.waitFor('the end', ({ incidentState }, { id }) => id === incident.id && incidentState === 'resolved')
    return admin.cards
  } finally {
    await installation.close()
  }
}

export async function playMainJob(language: Language): Promise<SeenCard[]> {
  return (await Promise.all([playJoin(language), playGuests(language)])).flat()
}
