/**
 * Builds the "outlook" for a failed node: the text that tells users what is broken, what will happen automatically, and
 * what they should do.
 *
 * `forecast.ts` decides what will happen to each guest. Here, guests with the same forecast share one sentence, and the
 * commands that would help are collected in the order in which to run them. For example, for a guest that HA has given
 * up on, we suggest `ha set 100 state:disabled` and then `state:started`, because that's the only way to clear
 * Proxmox's `error` state.
 *
 * We only say "Nothing to do" if all the data could be read.
 */

import { joinFewNames, maxNamesInSentence } from '../../../core/cards/name-list.ts'
import { interpolate, type Language } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import { conclude, known } from '../../../core/observed.ts'
import type { Template } from '../../../core/placeholders.ts'
import type { Strings } from '../../../core/ports.ts'
import { describeUnread } from '../../guests/prediction.ts'
import type { Quorum } from '../../hosts/quorum.ts'
import { adviseOnDeadNodes, type Step } from './dead-node-step.ts'
import {
  type ForecastGroup,
  type GuestForecast,
  groupByForecast,
  isDown,
  type OutlookFacts,
  type OutlookGuest,
  type OutlookNode,
  type RecoveryTime,
  secondsToRecovery,
} from './forecast.ts'

/** What users want to know about a failure, in the order in which they read it. */
export interface Outlook {
  /** Which guests are down. Empty if none are. */
  broken: string
  /** What will happen automatically, and when. Empty if there is nothing to say. */
  next: string
  /** What the reader should do, or "Nothing to do." */
  action: string
  /** The complete commands for the guests, in the order in which to run them. */
  commands: string[]
  /** What to offer as buttons for the node itself, unless it is online. */
  nodeSteps: Step[]
  /** The stopped guests that only a user can start. `commands` has a line for each. */
  guestsToStart: OutlookGuest[]
}

export interface OutlookContext {
  strings: Strings
  language: Language
}

/** Describes a node and its guests. Incident cards and the `why` command both use this, so they agree. */
export function describeOutlook(facts: OutlookFacts, context: OutlookContext): Outlook {
  const { node, hasQuorum } = facts
  const texts = context.strings.ha.outlook
  const groups = groupByForecast(facts)
  const largeGroups = groups.filter(({ guests }) => guests.length > maxNamesInSentence)

  const nextSentences: string[] = []
  const nodeAdvice = adviseOnNode(facts, groups, context)
  const actions = nodeAdvice.advice === '' ? [] : [nodeAdvice.advice]
  const commands: string[] = []
  if (!hasQuorum) {
    nextSentences.push(texts.withoutQuorum)
    if (!node.isCutOff) actions.push(texts.restoreQuorum)
    commands.push('quorum')
  } else if (isAboutToReset(facts)) {
    nextSentences.push(interpolate(texts.resetsItself, { node: node.name }))
  }

  for (const group of groups) {
    commands.push(...listCommands(group))
    // `broken` names the stopped guests, so one sentence is enough for all of them.
    if (group.forecast === 'needsStart' && group.guests.length > 1) {
      actions.push(texts.startStopped)
      continue
    }

    // If only this group is too large to name, it is clear who is in it: all that the other sentences don't name.
    const isRemainder = largeGroups.length === 1 && group === largeGroups[0]
    const names = isRemainder ? interpolate(texts.guestCount, { count: group.guests.length }) : undefined
    const { sentence, action } = describeGroup(group, facts, context, names)
    nextSentences.push(sentence)
    // The advice for `frozen` is to power the node on, which makes no sense if it's on but cut off from the cluster.
    const advisesPowerOn = group.forecast === 'frozen'
    if (action !== undefined && !(advisesPowerOn && node.isCutOff)) actions.push(action)
  }

  return {
    broken: describeDownGuests(facts, context),
    next: nextSentences.join(' '),
    action: concludeAction(actions, facts, context),
    commands: [...new Set(commands)],
    nodeSteps: nodeAdvice.steps,
    guestsToStart: groups.filter(({ forecast }) => forecast === 'needsStart').flatMap(({ guests }) => guests),
  }
}

/**
 * Returns whether a cut-off node with running HA guests has yet to be reset by its watchdog. Once HA has begun fencing
 * the node, the watchdog has already fired.
 */
function isAboutToReset({ node, guests, isHaDisarmed }: OutlookFacts): boolean {
  if (!node.isCutOff || node.state !== 'offline' || isHaDisarmed) return false
  return guests.some(({ haState, isSeenStopped }) => haState === 'started' && !isSeenStopped)
}

/** Joins the advice. If there is none, returns "Nothing to do", or says that we can't tell if some data is missing. */
function concludeAction(actions: readonly string[], { unread }: OutlookFacts, { strings }: OutlookContext): string {
  const texts = strings.ha.outlook
  // `conclude` only gives the verdict `clear` if there is no advice and no data is missing.
  const conclusion = conclude(known(actions), unread ? { isKnown: false, reason: unread } : known([]))

  if (conclusion.verdict === 'problems') return conclusion.problems.join(' ')
  return conclusion.verdict === 'clear'
    ? texts.nothingToDo
    : `${texts.unchecked} ${describeUnread(conclusion.reason, strings)}`
}

function describeDownGuests({ node, guests }: OutlookFacts, context: OutlookContext): string {
  const downGuests = guests.filter((guest) => isDown(guest, node))
  if (downGuests.length === 0) return ''

  const texts = context.strings.ha.outlook
  const values = { guests: nameOutlookGuests(downGuests, context) }
  const isSingle = downGuests.length === 1
  if (node.isCutOff) return interpolate(texts.mayStillRun, values)
  if (mayStillRun(node)) return interpolate(isSingle ? texts.unknown : texts.unknownMany, values)
  return interpolate(isSingle ? texts.down : texts.downMany, values)
}

/** Formats the forecast for a group of guests, and the advice for them (`undefined` if there is none). */
export function describeGroup(
  { forecast, target, guests }: ForecastGroup,
  facts: OutlookFacts,
  context: OutlookContext,
  names = nameOutlookGuests(guests, context),
): { sentence: string; action: string | undefined } {
  const { node } = facts
  const texts = context.strings.ha.outlook
  const { recovery } = guests[0]!
  const values = {
    guests: names,
    node: node.name,
    target: target ?? texts.anotherNode,
    rule: recovery?.rule ?? '',
    unfit: recovery?.unfitNodes ?? '',
    when: describeWait(secondsToRecovery(node), context.strings),
  }

  const pluralTexts: Partial<Record<GuestForecast, Template<keyof typeof values>>> = texts.forecastsMany
  const pluralText = guests.length > 1 ? pluralTexts[forecast] : undefined
  let sentence = interpolate(pluralText ?? texts.forecasts[forecast], values)
  // The guests of a node that is only cut off may still be running, so don't say that they stay down.
  if (forecast === 'needsNode' && node.isCutOff) sentence = interpolate(texts.notTakenOver, values)

  const protection = guests[0]?.protection
  if (protection?.verdict === 'unknown') sentence += ` ${describeUnread(protection.reason, context.strings)}`

  const actionTexts: Partial<Record<GuestForecast, Template<keyof typeof values>>> = texts.actions
  // If a restricted group is why HA found no node, give the more specific advice about that group.
  const isBarred = forecast === 'noTarget' && recovery?.code === 'strict'
  const actionText = actionTexts[isBarred ? 'barred' : forecast]
  return { sentence, action: actionText === undefined ? undefined : interpolate(actionText, values) }
}

/** The commands to suggest for each guest with a given forecast, in the order in which to run them. */
const commandsByForecast = {
  needsStart: ['{type} start {vmid}'],
  keptApart: ['ha rules'],
  ruleUnknown: ['ha rules'],
  error: ['ha set {vmid} state:disabled', 'ha set {vmid} state:started'],
  disarmed: ['ha arm'],
  paused: ['{type} resume {vmid}'],
  hangs: ['{type} stop {vmid}', '{type} start {vmid}'],
  ioError: ['why {vmid}'],
  stranded: ['why {vmid}'],
  moving: ['why {vmid}'],
  noManager: ['ha status'],
  deadLrm: ['ha status'],
  deadTarget: ['ha status'],
  haUnknown: ['ha status'],
  migrationUnknown: ['ha status'],
  overdue: ['ha status'],
} as const satisfies Partial<Record<GuestForecast, readonly string[]>>

type CommandTemplate = (typeof commandsByForecast)[keyof typeof commandsByForecast][number]

function listCommands({ forecast, guests }: ForecastGroup): string[] {
  const templatesByForecast: Partial<Record<GuestForecast, readonly CommandTemplate[]>> = commandsByForecast
  const templates = templatesByForecast[forecast] ?? []
  return guests.flatMap(({ guest }) => {
    // An HA ID such as `vm:100` provides both the command (`vm` or `ct`) and the VMID.
    const [type = '', vmid = ''] = guest.split(':')
    return templates.map((template) => interpolate(template, { type, vmid }))
  })
}

/** Returns the advice and the buttons for the node itself, which are empty while it is online. */
function adviseOnNode(facts: OutlookFacts, groups: readonly ForecastGroup[], { language }: OutlookContext) {
  const { node, hasQuorum, manualPowerNodes = [] } = facts
  const deadNodes = node.state === 'online' ? [] : [{ ...node, needsPerson: manualPowerNodes.includes(node.name) }]
  const { advice, steps } = adviseOnDeadNodes(deadNodes, language)

  // Without quorum, or during a reboot, the other advice already says to power on a node that is off.
  const isRebooting = groups.some(({ forecast }) => forecast === 'frozen')
  const isAdvised = node.isOff && !node.isCutOff && (isRebooting || !hasQuorum)
  return { advice: isAdvised ? '' : advice, steps }
}

/** Returns whether the node may be running without a network: it isn't online, but isn't known to be off either. */
const mayStillRun = (node: OutlookNode): boolean => node.state !== 'online' && !node.isOff

/** Converts `next` and `action` into message fields, with the commands listed below the action. */
export function outlookFields(
  { next, action, commands }: Pick<Outlook, 'next' | 'action' | 'commands'>,
  { ha }: Strings,
): Field[] {
  const { labels } = ha.outlook
  const commandLines = commands.map((command) => `\`/pve ${command}\``)

  const fields: Field[] = []
  if (next !== '') fields.push({ name: labels.next, value: next })
  fields.push({ name: labels.action, value: [action, ...commandLines].join('\n') })
  return fields
}

/** Formats a wait, such as `in 2 to 4 minutes`, `within 3 minutes` or `within a minute`. */
export function describeWait({ from, to }: RecoveryTime, { ha }: Strings): string {
  const { inMinutes, withinMinutes, withinOneMinute } = ha.outlook
  const min = Math.round(from / 60)
  const max = Math.ceil(to / 60)

  if (max <= 1) return withinOneMinute
  if (min < 1 || min >= max) return interpolate(withinMinutes, { most: max })
  return interpolate(inMinutes, { least: min, most: max })
}

/** Formats the state of the votes, such as `Quorate: 3 of 3 votes, can lose 1 more node`. */
export function describeQuorum(
  { expected, present, needed, quorate, margin, unread, assumedNodes }: Omit<Quorum, 'offline'>,
  { ha }: Strings,
): string {
  const { quorum } = ha.outlook
  const values = { expected, present, needed }

  if (unread) return quorate ? quorum.unread : quorum.lostUnread
  if (!quorate) return interpolate(present < needed ? quorum.lost : quorum.lostUnclear, values)
  if (margin === undefined) return interpolate(quorum.unclear, values)

  let sentence = interpolate(quorum.canLoseNone, values)
  if (margin > 0) sentence = interpolate(margin === 1 ? quorum.canLoseOne : quorum.canLoseMany, { ...values, margin })
  return assumedNodes ? interpolate(quorum.assumed, { sentence, nodes: assumedNodes.join(', ') }) : sentence
}

export function nameOutlookGuests(
  guests: readonly Pick<OutlookGuest, 'guest' | 'name'>[],
  { language }: OutlookContext,
): string {
  const names = guests.map(({ guest, name }) => name ?? guest)
  return joinFewNames(names, language)
}
