// Puts the outlook of a failed node into words: what is broken, what happens next by itself, and what a person should do.
import type { GuestCondition } from '../../../core/evidence/guest-condition.ts'
import { hasGap, type Protection } from '../../../core/evidence/ha-protection.ts'
import { conclude, known, type Reason } from '../../../core/evidence/observed.ts'
import { fill, type Language, type Values } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import type { Words } from '../../../core/ports.ts'
import type { Quorum } from '../quorum.ts'

/** A node, as far as the outlook depends on it. */
export interface OutlookNode {
  name: string
  /** `fenced`: HA has its lock, and may start its guests elsewhere. */
  state: 'online' | 'offline' | 'fencing' | 'fenced'
  /** For how long it has been offline, if that is known. */
  offlineSeconds?: number
  /** Whether the HA manager ran on it, if that is known. */
  isManager?: boolean
  /** It is known to be off. Otherwise an offline node may be running without a network, and so may its guests. */
  isOff?: boolean
  /** It is online again after a failure, so HA may have to wait for its old locks to expire. */
  isBack?: boolean
}

/** A guest that runs on the node, or ran there when the node failed. Leave out those that run elsewhere by now. */
export interface OutlookGuest {
  /** Its id in HA, such as `vm:100`. */
  guest: string
  name?: string | undefined
  /** As read last. On a node that is not online it is ignored: Proxmox keeps such guests `running` for a minute. */
  running?: boolean | undefined
  /** Proxmox's HA state, such as `started`, `error` or `freeze`. A guest that HA does not manage has none. */
  haState?: string | undefined
  /** Tells a guest that is stopped from one that has a process and does not work. */
  condition?: GuestCondition | undefined
  protection?: Protection | undefined
  /** The node on which HA is expected to restart it, where that is predicted. */
  target?: string
  /** No other node can start it: a disk, a CD image or a device exists only on this node. */
  isTied?: boolean | undefined
  /** The only nodes that could take it over are in maintenance mode. */
  waitsForMaintenance?: boolean | undefined
  /** Whether another node can start it could not be checked before its node failed. */
  isStartUnverified?: boolean | undefined
}

export interface OutlookFacts {
  node: OutlookNode
  guests: readonly OutlookGuest[]
  hasQuorum: boolean
  /** HA was disarmed: it restarts nothing. */
  isHaDisarmed?: boolean
  /** Why a problem may have gone unseen. */
  unread?: Reason | undefined
  /** The nodes that `node wake` cannot power on. */
  manualPowerNodes?: readonly string[] | undefined
}

/** What people want to know of a failure, in this order. Each part is one or more sentences. */
export interface Outlook {
  /** What is broken for users, if anything. */
  broken: string
  /** What happens next by itself and when, if anything. */
  next: string
  /** What the reader should do, or "Nothing to do." */
  action: string
  /** `action` as complete command lines, in their order. */
  commands: string[]
}

/** Seconds from the loss of a node until HA has started its guests elsewhere. */
export interface RecoveryTime {
  from: number
  to: number
}

/**
 * The node's lock expires after 120 s, and HA looks every 10 s. If the HA manager was lost with the node, another node
 * takes over first, which costs a minute more. Measured on recorded failures: 121 to 125 s, with the manager 181 s.
 */
export function recoveryTime(isManager?: boolean): RecoveryTime {
  return { from: isManager ? 180 : 120, to: isManager === false ? 180 : 240 }
}

/** What will become of a guest that needs something to happen. */
type Forecast = keyof Words['ha']['outlook']['forecasts']

/** Guests about which one sentence can be said. */
interface ForecastGroup {
  forecast: Forecast
  target: string | undefined
  guests: OutlookGuest[]
}

export interface Reader {
  words: Words
  language: Language
}

/** Sentences that say what to do, and the commands that do it. */
interface Advice {
  actions: string[]
  commands: string[]
}

/** Incident cards, `why` and `impact` all describe a node and its guests with this function, so that they agree. */
export function describeOutlook(facts: OutlookFacts, reader: Reader): Outlook {
  const { node, hasQuorum } = facts
  const texts = reader.words.ha.outlook
  const groups = groupByForecast(facts)

  const nextSentences: string[] = []
  const advice: Advice = { actions: [], commands: [] }
  if (!hasQuorum) {
    nextSentences.push(texts.withoutQuorum)
    advice.actions.push(texts.restoreQuorum)
    advice.commands.push('quorum')
  }

  for (const group of groups) {
    const { sentence, action } = describeGroup(group, node, reader)
    nextSentences.push(sentence)
    if (action !== undefined) advice.actions.push(action)
    advice.commands.push(...listCommands(group, node))
  }

  const { actions, commands } = addNodeAdvice(advice, facts, groups, reader)
  return {
    broken: describeDownGuests(facts, reader),
    next: nextSentences.join(' '),
    action: concludeAction(actions, facts, reader),
    commands: [...new Set(commands)],
  }
}

function concludeAction(actions: readonly string[], { unread }: OutlookFacts, { words }: Reader): string {
  const texts = words.ha.outlook
  const conclusion = conclude(known(actions), unread ? { isKnown: false, reason: unread } : known([]))

  if (conclusion.verdict === 'problems') return conclusion.problems.join(' ')
  return conclusion.verdict === 'clear'
    ? texts.nothingToDo
    : `${texts.unchecked} ${describeUnread(conclusion.reason, words)}`
}

/** Words why something is unknown, as a sentence of its own. */
export function describeUnread({ kind, detail }: Reason, { ha: { outlook } }: Words): string {
  return fill(outlook.reason, { reason: fill(outlook.reasons[kind], { detail }) })
}

function describeDownGuests({ node, guests }: OutlookFacts, reader: Reader): string {
  const downGuests = guests.filter((guest) => isDown(guest, node))
  if (downGuests.length === 0) return ''

  const texts = reader.words.ha.outlook
  const values = { guests: listNames(downGuests, reader) }
  const isSingle = downGuests.length === 1
  if (mayStillRun(node)) return fill(isSingle ? texts.unknown : texts.unknownMany, values)
  return fill(isSingle ? texts.down : texts.downMany, values)
}

function describeGroup({ forecast, target, guests }: ForecastGroup, node: OutlookNode, reader: Reader) {
  const texts = reader.words.ha.outlook
  const values: Values = {
    guests: listNames(guests, reader),
    node: node.name,
    target: target ?? texts.anotherNode,
    when: describeWait(secondsToRecovery(node), reader.words),
  }

  const pluralTexts: Partial<Record<Forecast, string>> = texts.forecastsMany
  const pluralText = guests.length > 1 ? pluralTexts[forecast] : undefined
  let sentence = fill(pluralText ?? texts.forecasts[forecast], values)

  const protection = guests[0]?.protection
  if (protection?.verdict === 'unknown') sentence += ` ${describeUnread(protection.reason, reader.words)}`

  const actionTexts: Partial<Record<Forecast, string>> = texts.actions
  const actionText = actionTexts[forecast]
  return { sentence, action: actionText === undefined ? undefined : fill(actionText, values) }
}

/** What to type for each guest, in this order. */
const commandsByForecast: Partial<Record<Forecast, string[]>> = {
  needsStart: ['{type} start {vmid}'],
  needsNode: ['node wake {node}'],
  noTarget: ['node wake {node}'],
  maintenance: ['node wake {node}'],
  tied: ['node wake {node}'],
  frozen: ['node wake {node}'],
  error: ['ha set {vmid} state:disabled', 'ha set {vmid} state:started'],
  disarmed: ['ha arm'],
  paused: ['{type} resume {vmid}'],
  hangs: ['{type} stop {vmid}', '{type} start {vmid}'],
  ioError: ['why {vmid}'],
  noManager: ['ha status'],
  deadLrm: ['ha status'],
  haUnknown: ['ha status'],
  overdue: ['ha status', 'node wake {node}'],
}

function listCommands({ forecast, guests }: ForecastGroup, node: OutlookNode): string[] {
  const templates = commandsByForecast[forecast] ?? []
  return guests.flatMap(({ guest }) => {
    const [type, vmid] = guest.split(':')
    return templates.map((template) => fill(template, { type, vmid, node: node.name }))
  })
}

/** Adds what to do about the node itself to the advice for its guests. */
function addNodeAdvice(
  advice: Advice,
  facts: OutlookFacts,
  groups: readonly ForecastGroup[],
  { words }: Reader,
): Advice {
  const { node, hasQuorum, manualPowerNodes = [] } = facts
  const texts = words.ha.outlook
  const values = { node: node.name }
  const wakeCommand = `node wake ${node.name}`

  const isRecovering = groups.some(({ forecast }) => forecast === 'restarts')
  const isRebooting = groups.some(({ forecast }) => forecast === 'frozen')
  const guestsNeedNode = advice.commands.includes(wakeCommand)
  const isOnlyNodeDown = node.state !== 'online' && advice.actions.length === 0 && !isRecovering
  const shouldPowerOn = guestsNeedNode || mayStillRun(node) || isOnlyNodeDown
  if (!shouldPowerOn) return advice

  const actions = [...advice.actions]
  if (mayStillRun(node)) actions.unshift(fill(texts.checkNode, values))
  else if (hasQuorum && !isRebooting) actions.unshift(fill(texts.powerOn, values))

  const commands = [...advice.commands, wakeCommand]
  if (guestsNeedNode) commands.push(`node recover ${node.name}`)
  if (!manualPowerNodes.includes(node.name)) return { actions, commands }

  if (!isRebooting) actions.push(fill(texts.powerOnByHand, values))
  return { actions, commands: commands.filter((command) => command !== wakeCommand) }
}

/** An offline node that is not known to be off may be running without a network. */
const mayStillRun = (node: OutlookNode): boolean => node.state !== 'online' && !node.isOff

/** Lays out `next` and `action` as the fields of a card, with the commands below the action. */
export function outlookFields({ next, action, commands }: Outlook, { ha }: Words): Field[] {
  const { labels } = ha.outlook
  const commandLines = commands.map((command) => `\`/pve ${command}\``)

  const fields: Field[] = []
  if (next !== '') fields.push({ name: labels.next, value: next })
  fields.push({ name: labels.action, value: [action, ...commandLines].join('\n') })
  return fields
}

/** HA states of guests that are stopped because somebody wants that. */
const stoppedOnRequest = new Set(['stopped', 'disabled', 'request_stop', 'stopping'])

/** Whether the guest should be running and is not. */
export function isDown({ running, haState }: OutlookGuest, node: OutlookNode): boolean {
  if (stoppedOnRequest.has(haState ?? '')) return false
  return node.state !== 'online' || running === false
}

function groupByForecast(facts: OutlookFacts): ForecastGroup[] {
  const groups: ForecastGroup[] = []

  for (const guest of facts.guests) {
    const forecast = findForecast(guest, facts)
    if (forecast === undefined) continue

    const target = forecast === 'restarts' ? guest.target : undefined
    const group = groups.find((candidate) => candidate.forecast === forecast && candidate.target === target)
    if (group) group.guests.push(guest)
    else groups.push({ forecast, target, guests: [guest] })
  }

  return groups
}

const forecastByCondition: Partial<Record<GuestCondition, Forecast>> = {
  paused: 'paused',
  halted: 'hangs',
  'start-failed': 'hangs',
  frozen: 'ioError',
  starting: 'booting',
  unfamiliar: 'unclear',
  unknown: 'unclear',
}

/** These need a person also while the guest runs. */
function findHaFault({ protection }: OutlookGuest): Forecast | undefined {
  if (protection?.verdict === 'unknown') return 'haUnknown'
  if (hasGap(protection, 'no-manager')) return 'noManager'
  if (hasGap(protection, 'disarmed')) return 'disarmed'
  return hasGap(protection, 'dead-lrm') ? 'deadLrm' : undefined
}

/** A guest has no forecast if it works, is stopped on request, or waits for quorum as everything does. */
function findForecast(guest: OutlookGuest, { node, hasQuorum, isHaDisarmed }: OutlookFacts): Forecast | undefined {
  const { haState } = guest
  const isOnline = node.state === 'online'

  if (haState === 'error') return 'error'

  const ownFault = isOnline && guest.condition ? forecastByCondition[guest.condition] : undefined
  const fault = ownFault ?? findHaFault(guest)
  if (fault !== undefined) return fault

  if (!isDown(guest, node)) return undefined
  if (haState === undefined || haState === 'ignored') return isOnline ? 'needsStart' : 'needsNode'

  if (!hasQuorum) return undefined
  if (isHaDisarmed) return 'disarmed'
  if (haState === 'freeze') return isOnline ? 'unfreezes' : 'frozen'

  if (isOnline) {
    // With `ha-rebalance-on-start`, HA chooses the node of a requested start again.
    if (haState.startsWith('request_start')) return 'startsOnRequest'
    return node.isBack ? 'startsAfterFailure' : 'starts'
  }

  if (guest.waitsForMaintenance) return 'maintenance'
  if (haState === 'recovery') return 'noTarget'
  if (guest.isTied) return 'tied'
  if (secondsToRecovery(node).to === 0) return 'overdue'
  return guest.isStartUnverified ? 'mayRestart' : 'restarts'
}

/** For how long a node in each state has been offline at least. */
const minOfflineSeconds = { online: 0, offline: 0, fencing: 60, fenced: 120 }

/** Computes what is left of the recovery time. It is zero once the recovery is overdue. */
function secondsToRecovery({ state, offlineSeconds, isManager }: OutlookNode): RecoveryTime {
  const { from, to } = recoveryTime(isManager)
  const elapsedSeconds = offlineSeconds ?? minOfflineSeconds[state]

  // Once the node is fenced, HA is about to start its guests, however long the rest took.
  if (state === 'fenced') return { from: 0, to: elapsedSeconds < to + 60 ? 60 : 0 }
  return { from: Math.max(0, from - elapsedSeconds), to: Math.max(0, to - elapsedSeconds) }
}

/** Words a wait like this: `in 2 to 4 minutes`, `within 3 minutes`, `within a minute`. */
export function describeWait({ from, to }: RecoveryTime, { ha }: Words): string {
  const { inMinutes, withinMinutes, withinOneMinute } = ha.outlook
  const least = Math.round(from / 60)
  const most = Math.ceil(to / 60)

  if (most <= 1) return withinOneMinute
  if (least < 1 || least >= most) return fill(withinMinutes, { most })
  return fill(inMinutes, { least, most })
}

/** Words the votes like this: `Quorate: 3 of 3 votes, can lose 1 more node`. */
export function describeQuorum(
  { expected, present, needed, quorate, margin, unread }: Omit<Quorum, 'offline'>,
  { ha }: Words,
): string {
  const { quorum } = ha.outlook
  const values = { expected, present, needed, margin }

  if (unread) return quorate ? quorum.unread : quorum.lostUnread
  if (!quorate) return fill(present < needed ? quorum.lost : quorum.lostUnclear, values)
  if (margin === undefined) return fill(quorum.unclear, values)
  if (margin === 0) return fill(quorum.canLoseNone, values)
  return fill(margin === 1 ? quorum.canLoseOne : quorum.canLoseMany, values)
}

const maxNameCount = 6

/** Lists guests like this: `web1, db1 and 3 more`. */
export function listNames(guests: readonly OutlookGuest[], { words, language }: Reader): string {
  const items = guests.slice(0, maxNameCount).map(({ guest, name }) => name ?? guest)

  const hiddenCount = guests.length - maxNameCount
  if (hiddenCount > 0) items.push(fill(words.ha.outlook.more, { count: hiddenCount }))

  return new Intl.ListFormat(language, { type: 'conjunction' }).format(items)
}
