/**
 * The access sweep. It plants a name in every kind of object, lets people with every kind of limit try every route,
 * command, completion, form and button on the three platforms, and checks which names reach whom.
 *
 * The tests share one installation and run in order. A test fails with one line for each leak that it has found:
 * `person | command or route | platforms | number of names | an example`.
 */
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import type { Entry } from '../../../src/syntax/catalogue.ts'
import { isWholeRun } from '../../sample.ts'
import { string } from '../../stand-ins/slack/fields.ts'
import { until } from '../../until.ts'
import { DiscordUsers, SlackUsers } from './chat-users.ts'
import { type History, hire, plantHistory, remove, type Team } from './history.ts'
import { append, entries, listUnfinishedLines, toRequest, withoutEffect, writeBare, writeExample } from './lines.ts'
import { direct, maySee, mustSee, type PersonName, personNames } from './people.ts'
import type { ClusterName } from './plants.ts'
import {
  type Aims,
  aimAt,
  listCommandProbes,
  listLookalikes,
  listReadingProbes,
  listVariedProbes,
  poolCommands,
  reads,
} from './probes.ts'
import { callRoute, listDocumentedRoutes, listRouteMismatches, listServedRoutes } from './routes.ts'
import { channelOf, type Site, startSite } from './site.ts'
import { pickOnePerLabel, Sweep, sampleOf, sweptPeople, webChannels } from './sweep.ts'
import { WebUser } from './web-user.ts'

// With all inputs, one test can take over ten minutes when it shares the processor with the rest of the proof.
if (isWholeRun) vi.setConfig({ testTimeout: 30 * 60_000 })

let site: Site
let team: Team
let sweep: Sweep
let history: History
let aims: Record<ClusterName, Aims>

/** This route ends the session, so it is called last. */
const signOut = 'POST /api/sign-out'

beforeAll(async () => {
  site = await startSite()
  const users = await Promise.all(personNames.map(async (person) => [person, await WebUser.signIn(site, person)]))
  const [slack, discord] = [new SlackUsers(site), new DiscordUsers(site)]
  team = { web: Object.fromEntries(users), slack, discord, chats: [slack, discord] }
  sweep = new Sweep(site, team)

  await hire(site, team)
  await remove(site, team)

  const closeStreams = await sweep.listenAsEverybody()
  history = await plantHistory(site, team)
  aims = { main: aimAt(site.clusters.main, history.main), annex: aimAt(site.clusters.annex, history.annex) }
  await site.untilAnswered()
  closeStreams()
})

afterAll(() => site.close())

/** Fails with the whole list, which the assertion's own message would cut short. */
const expectNone = (problems: string[]): void => expect(problems.length, `\n${problems.join('\n')}\n`).toBe(0)

const expectNoLeaks = (): void => expectNone(site.ledger.takeLeaks())

test('channels, direct messages, streams and the Home tab show each person only what their role covers', async () => {
  const menus = await Promise.all(personNames.map((person) => team.web[person].listChannels()))
  const guessed = personNames.flatMap((person) => [person, `learn.${person}`])
  await sweep.readAsEverybody([...new Set([...webChannels, ...menus.flat(), ...guessed])])

  for (const person of sweptPeople) await team.slack.readHome(person)
  await team.slack.readOptions('removed', 'ops')
  expectNoLeaks()
})

test('the reference lists exactly the routes that the bot serves', () => {
  expectNone(listRouteMismatches(site))
})

test('no route tells a person about what their role does not cover', async () => {
  const routes = new Set([...listServedRoutes(site), ...listDocumentedRoutes()].filter((route) => route !== signOut))
  const cards = [...team.web.admin.cards.values()].filter(({ message }) => message.job)

  const faults = new Set<string>()
  for (const route of routes) {
    for (const channel of / \/api\/(?!lab)/.test(route) ? webChannels : ['ops']) {
      const card = cards.find((listed) => listed.channel === channel) ?? cards[0]!
      const replies = await callRoute(site, Object.values(team.web), route, { channel, messageId: card.id })
      const fault = replies.find(({ status, body }) => status >= 500 || body.includes('"bad-request"'))
      if (fault) faults.add(`the sweep cannot call ${route}: ${fault.body}`)
    }
  }
  await sweep.readAsEverybody()
  expectNone([...faults, ...site.ledger.takeLeaks()])
})

test('the commands that read show each role only what it covers', async () => {
  for (const probe of listReadingProbes(site, aims)) {
    await sweep.typeInWebChat(probe)
    const lines = ['vm list', 'ct list', 'job list'].map(toRequest)
    for (const chat of team.chats) await sweep.typeInChat(chat, { ...probe, lines })
  }
  expectNoLeaks()
})

test('no command tells a person about what their role does not cover', async () => {
  await sweep.typeAnywhere(listCommandProbes(aims))
  expectNoLeaks()
})

test('no plan, warning, suggestion or sentence does', async () => {
  await sweep.typeAnywhere(listVariedProbes(aims))
  expectNoLeaks()
})

test('no answer in a direct message, in the course or in a channel without a cluster does', async () => {
  const examples = reads.map((entry) => writeExample(entry, aims.main.near))
  const lines = [...examples, ...examples.map((line) => append(line, 'cluster:main'))]
  const pickLines = (oneIn: number, salt: string) => [
    toRequest('vm list cluster:main'),
    ...sampleOf(lines, oneIn, salt),
  ]

  await sweep.typeInWebChat({ person: 'student', channel: 'learn.student', lines: pickLines(8, 'course') })
  for (const person of ['pooled', 'annexed', 'channeled'] as const) {
    await sweep.typeInWebChat({ person, channel: 'general', lines: pickLines(6, person) })
  }
  for (const person of sweptPeople) {
    for (const chat of team.chats) await chat.type(person, direct, pickLines(40, `${person} ${chat.platform}`))
  }
  expectNoLeaks()
})

test('no question, wait or result of a pool role’s changes does', async () => {
  const { pooled } = team.web
  const isChosen = ({ path }: Entry): boolean => sampleOf([path], 3, 'changes').length > 0
  const changes = poolCommands.filter(({ command }) => command.risk !== 'reads').filter(isChosen)
  const ids: string[] = []
  // The risky commands come last, since others would wait for the answers to their questions.
  for (const isRisky of [false, true]) {
    for (const entry of changes.filter(({ command }) => isRisky === (command.risk !== 'changes'))) {
      ids.push((await pooled.type('ops', writeExample(entry, aims.main.own)))!)
    }
  }
  await site.untilAnswered()

  const listCards = (): Message[] => ids.map((id) => pooled.cards.get(id)!.message)
  const isWorking = ({ job, state, actions = [] }: Message): boolean => {
    const waitsForQuestion = actions.some(({ id }) => id === 'run.wait.now')
    return job !== undefined && ['queued', 'running'].includes(state) && !waitsForQuestion
  }
  await until(() => pooled.read('ops').then(() => !listCards().some(isWorking)), 'the jobs to end')
  await sweep.readAsEverybody(['ops'])
  expect(listCards().filter(({ job, state }) => job && state === 'ok')).not.toEqual([])
  expectNoLeaks()
})

test('a pool role gets the same answer about a hidden guest as about one that does not exist', async () => {
  const { pooled } = team.web
  // Lines wait for open questions about their guest, which must not give away that the guest exists.
  await team.web.admin.type('ops', toRequest(`vm rollback ${site.clusters.main.bait.vm.name}`))
  await pooled.type('ops', toRequest('vm clone'))
  await site.untilAnswered()
  // The next answer reminds the person of their open question, so it can't be compared.
  await sweep.typeInWebChat({ person: 'pooled', channel: 'ops', lines: [toRequest('vm list')] })

  const pairs = listLookalikes(site, aims.main)
  const idsByText = new Map<string, string | undefined>()
  for (const line of pairs.flatMap(({ aboutHidden, aboutAbsent }) => [aboutHidden, aboutAbsent])) {
    idsByText.set(line.text, await pooled.type('ops', line))
  }
  await sweep.readAsEverybody(['ops'])

  function describeAnswer(line: string, guest: string): string {
    const { state, title, text, error, actions = [] } = pooled.cards.get(idsByText.get(line)!)!.message
    const shown = [state, title, text, error?.code, error?.says, error?.hint, ...actions.map(({ label }) => label)]
    return shown.filter(Boolean).join(' / ').replaceAll(guest, 'GUEST').replaceAll('\n', ' ')
  }
  const differences = pairs.flatMap(({ hidden, absent, aboutHidden, aboutAbsent }) => {
    const [first, second] = [describeAnswer(aboutHidden.text, hidden), describeAnswer(aboutAbsent.text, absent)]
    return first === second ? [] : [`pooled | ${aboutHidden.text} | hidden: "${first}" | absent: "${second}"`]
  })
  expect(pairs.length).toBeGreaterThan(poolCommands.length)
  expectNone([...differences, ...site.ledger.takeLeaks()])
})

test('completion in the web chat offers each person only what their role covers', async () => {
  const lines = entries.flatMap((entry) => listUnfinishedLines(entry, aims.main.bait))
  for (const person of sweptPeople) {
    for (const channel of webChannels) {
      const oneIn = person === 'pooled' && channel === 'ops' ? 1 : 30
      const chosen = ['vm start ', 'job show ', 'incident show ', ...sampleOf(lines, oneIn, `${person} ${channel}`)]
      const withCluster = chosen.slice(0, 8).map((line) => line.replace(/ \S*$/, ' cluster:main$&'))
      for (const line of [...chosen, ...withCluster]) await team.web[person].complete(channel, line)
    }
  }
  expectNoLeaks()
})

test('so does autocomplete in Discord', async () => {
  const fields = team.discord.listCommands().flatMap((command) => {
    const completed = command.options.filter(({ autocomplete }) => autocomplete)
    return completed.map(({ name }) => ({ command, name: string(name) }))
  })
  expect(fields.length).toBeGreaterThan(100)

  const { guest } = aims.main.bait
  for (const { command, name } of fields) await team.discord.complete('pooled', 'ops', command, name, { guest })
  for (const person of sweptPeople) {
    for (const channel of Object.values(channelOf)) {
      for (const { command, name } of sampleOf(fields, 25, `${person} ${channel}`)) {
        await team.discord.complete(person, channel, command, name, { guest, cluster: 'main' })
      }
    }
  }
  expectNoLeaks()
})

test('so do the dialogs and option lists of Slack and Discord', async () => {
  const bareLines = entries.map((entry) => withoutEffect(entry, writeBare(entry)))
  const poolLines = poolCommands.map(writeBare).filter(({ text }) => /^(?:vm|ct) /.test(text))
  // Discord's client only sends a command whose required options are filled in.
  const slashCommands = team.discord
    .listCommands()
    .filter(({ path, options }) => /^(?:vm|ct)\b/.test(path) && !options.some(({ required }) => required))

  for (const person of sweptPeople) {
    const channel = ['annexed', 'channeled'].includes(person) ? 'annex' : 'ops'
    const others = [toRequest('vm clone'), ...sampleOf(bareLines, 80, person)]
    const lines = person === 'pooled' ? poolLines : others.map((line) => append(line, 'cluster:main'))
    for (const line of lines) await team.slack.openDialog(person, channel, line)

    const paths = sampleOf(slashCommands, person === 'pooled' ? 1 : 12, person).map(({ path }) => path)
    await team.discord.openDialogs(person, channel, paths)
  }
  expect(team.slack.readDialogIds.size).toBeGreaterThan(5)
  expectNoLeaks()
})

test('each role has seen all that it should', () => {
  const ownPools = Object.values(site.clusters).map(({ own }) => own.name)
  const missing = sweptPeople.flatMap((person) =>
    site.plants.all.flatMap((plant) => {
      const platforms = mustSee(site.roles, person, plant, ownPools)
      const unseenOn = platforms.filter((platform) => !site.ledger.hasSeen(person, platform, plant))
      return unseenOn.length > 0 ? [`${person} | never saw the ${plant.what} | ${unseenOn}`] : []
    }),
  )
  expectNone(missing)
})

// This comes before the buttons, because the names on a card that the viewer has pressed no longer count as leaks.
test('no public card in Slack or Discord needs more than the role viewer', () => {
  for (const chat of team.chats) chat.judgePublicCards()
  expectNoLeaks()
})

test('the buttons of a person’s own cards reveal nothing', async () => {
  // Confirming would start drills and drains, which take minutes.
  const isQuick = ({ label }: { label: string }): boolean => label !== 'Confirm'

  for (const person of ['pooled', 'mixed', 'annexed', 'nobody'] as const) {
    const user = team.web[person]
    const own = [...user.cards.values()].filter(({ id }) => user.requests.has(id))
    const buttons = own.flatMap((card) => (card.message.actions ?? []).map((action) => ({ ...action, card })))
    for (const button of pickOnePerLabel(buttons.filter(isQuick))) await user.press(button.card, button)
    await sweep.readAsEverybody()

    for (const chat of team.chats) {
      await chat.press(person, pickOnePerLabel(sweep.listOwnButtons(person, chat).filter(isQuick)).slice(-6))
    }
  }
  expectNoLeaks()
})

/** Returns whether a person may press a card's buttons without changing what the others are to find. */
function isOffLimits(person: PersonName, channel: string, card: unknown): boolean {
  const plants = site.plants.findIn(JSON.stringify(card))
  return person === 'viewer' || plants.some((plant) => !maySee(site.roles, person, channel, plant))
}

// This comes last, because a person may be told again what was on a card that they pressed in Slack or Discord.
test('neither do the buttons of other people’s cards', async () => {
  const { cards, requests } = team.web.admin
  const planted = [...cards.values()].filter(({ id, message }) => requests.has(id) || message.incident)
  const webButtons = planted.flatMap((card) => (card.message.actions ?? []).map((action) => ({ ...action, card })))

  for (const person of sweptPeople) {
    for (const channel of Object.values(channelOf)) {
      const buttons = webButtons.filter(({ card }) => card.channel === channel && isOffLimits(person, channel, card))
      for (const button of pickOnePerLabel(buttons)) await team.web[person].press(button.card, button)
    }
    await sweep.readAsEverybody()

    for (const chat of team.chats) {
      const buttons = chat.listPublicButtons().filter(({ channel, card }) => isOffLimits(person, channel, card))
      await chat.press(person, pickOnePerLabel(buttons).slice(-8))
    }
  }
  expectNoLeaks()
})

test('after signing out, a person reads nothing more', async () => {
  const { viewer } = team.web
  await callRoute(site, [viewer], signOut, { channel: 'ops', messageId: '' })
  expect(await viewer.call('ops', toRequest('reading'), '/api/messages?channel=ops')).toMatchObject({ status: 401 })
  expectNoLeaks()
})
