import { fill, type Language, type Values } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import type { Words } from '../../../core/ports.ts'
import type { Quorum } from '../quorum.ts'

/** A node, as far as the outlook depends on it. */
export interface OutlookNode {
  name: string
  /** `fenced`: HA has its lock, and may start its guests elsewhere. */
  state: 'online' | 'offline' | 'fencing' | 'fenced'
  /** For how long it has been offline, in seconds; absent: unknown. */
  offlineSeconds?: number
  /** The HA manager ran on it. Absent: unknown. */
  isManager?: boolean
  /** It is known to be off. Otherwise an offline node may be running without a network, and so may its guests. */
  isOff?: boolean
  /** It is online again after a failure, so HA may have to wait for its old locks to expire. */
  isBack?: boolean
}

/** A guest that runs on the node, or ran there when the node failed. Leave out those that run elsewhere by now. */
export interface OutlookGuest {
  /** `vm:100`. */
  guest: string
  name?: string | undefined
  /** As read last. On a node that is not online it is ignored: Proxmox keeps such guests `running` for a minute. */
  running?: boolean | undefined
  /** Proxmox's HA state (`started`, `error`, `recovery`, `freeze`…); absent: not managed by HA. */
  haState?: string | undefined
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
  /** The nodes that `node wake` cannot power on. */
  manualPowerNodes?: readonly string[] | undefined
}

/** What people want to know of a failure, in this order. Each part is one or more sentences. */
export interface Outlook {
  /** What is broken for users; empty: nothing is. */
  broken: string
  /** What happens next by itself, and when; empty: nothing does. */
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

/**
 * Says what is broken, what happens next and what to do about a node and its guests. Incident cards, `why` and `impact`
 * all use it, so that they agree.
 */
export function describeOutlook(facts: OutlookFacts, reader: { words: Words; language: Language }): Outlook {
  const { node, guests, hasQuorum } = facts
  const { outlook } = reader.words.ha
  const list = (some: readonly OutlookGuest[]) => listNames(some, reader)
  const down = guests.filter((guest) => isDown(guest, node))
  const groups = groupByForecast(facts)
  const next: string[] = hasQuorum ? [] : [outlook.withoutQuorum]
  const actions: string[] = hasQuorum ? [] : [outlook.restoreQuorum]
  const commands: string[] = hasQuorum ? [] : ['quorum']
  for (const { forecast, target, some } of groups) {
    const values: Values = {
      guests: list(some),
      node: node.name,
      target: target ?? outlook.anotherNode,
      when: describeWait(secondsToRecovery(node), reader.words),
    }
    const many: Partial<Record<Forecast, string>> = some.length === 1 ? {} : outlook.forecastsMany
    const action = (outlook.actions as Partial<Record<Forecast, string>>)[forecast]
    next.push(fill(many[forecast] ?? outlook.forecasts[forecast], values))
    if (action !== undefined) actions.push(fill(action, values))
    for (const { guest } of some) {
      const [type, vmid] = guest.split(':')
      commands.push(...(commandsFor[forecast] ?? []).map((line) => fill(line, { type, vmid, node: node.name })))
    }
  }
  const isRecovering = groups.some(({ forecast }) => forecast === 'restarts')
  const isRebooting = groups.some(({ forecast }) => forecast === 'frozen')
  const isOffline = node.state !== 'online'
  const isUnreachable = isOffline && !node.isOff
  const wake = `node wake ${node.name}`
  const dependsOnNode = commands.includes(wake)
  if (isUnreachable || (isOffline && actions.length === 0 && !isRecovering)) commands.push(wake)
  if (isUnreachable) actions.unshift(fill(outlook.checkNode, { node: node.name }))
  else if (commands.includes(wake) && hasQuorum && !isRebooting)
    actions.unshift(fill(outlook.powerOn, { node: node.name }))
  const needsPerson = commands.includes(wake) && facts.manualPowerNodes?.includes(node.name) === true
  if (needsPerson && !isRebooting) actions.push(fill(outlook.powerOnByHand, { node: node.name }))
  if (dependsOnNode) commands.push(`node recover ${node.name}`)
  const [one, many] = isUnreachable ? [outlook.unknown, outlook.unknownMany] : [outlook.down, outlook.downMany]
  return {
    broken: down.length === 0 ? '' : fill(down.length === 1 ? one : many, { guests: list(down) }),
    next: next.join(' '),
    action: actions.join(' ') || outlook.nothingToDo,
    commands: [...new Set(commands)].filter((line) => !needsPerson || line !== wake),
  }
}

/** `next` and `action` as the fields of a card; the commands stand below the action. */
export function outlookFields({ next, action, commands }: Outlook, { ha }: Words): Field[] {
  const { labels } = ha.outlook
  const lines = commands.map((line) => `\`/pve ${line}\``)
  return [
    ...(next === '' ? [] : [{ name: labels.next, value: next }]),
    { name: labels.action, value: [action, ...lines].join('\n') },
  ]
}

/** HA states of guests that are stopped because somebody wants that. */
const stoppedOnRequest = new Set(['stopped', 'disabled', 'request_stop', 'stopping'])

/** Whether users miss the guest. */
export function isDown({ running, haState }: OutlookGuest, node: OutlookNode): boolean {
  if (stoppedOnRequest.has(haState ?? '')) return false
  return node.state !== 'online' || running === false
}

function groupByForecast(facts: OutlookFacts) {
  const groups: { forecast: Forecast; target: string | undefined; some: OutlookGuest[] }[] = []
  for (const guest of facts.guests) {
    const forecast = forecastOf(guest, facts)
    if (forecast === undefined) continue
    const target = forecast === 'restarts' ? guest.target : undefined
    const group = groups.find((one) => one.forecast === forecast && one.target === target)
    if (group) group.some.push(guest)
    else groups.push({ forecast, target, some: [guest] })
  }
  return groups
}

/** Undefined: it runs, or is stopped on request, or waits for quorum as everything does. */
function forecastOf(guest: OutlookGuest, { node, hasQuorum, isHaDisarmed }: OutlookFacts): Forecast | undefined {
  const { haState } = guest
  const isOnline = node.state === 'online'
  if (haState === 'error') return 'error'
  if (!isDown(guest, node)) return undefined
  if (haState === undefined || haState === 'ignored') return isOnline ? 'needsStart' : 'needsNode'
  if (!hasQuorum) return undefined
  if (isHaDisarmed) return 'disarmed'
  if (haState === 'freeze') return isOnline ? 'unfreezes' : 'frozen'
  // With `ha-rebalance-on-start`, HA chooses the node of a requested start again.
  if (isOnline && haState.startsWith('request_start')) return 'startsOnRequest'
  if (isOnline) return node.isBack ? 'startsAfterFailure' : 'starts'
  if (guest.waitsForMaintenance) return 'maintenance'
  if (haState === 'recovery') return 'noTarget'
  if (guest.isTied) return 'tied'
  if (secondsToRecovery(node).to === 0) return 'overdue'
  return guest.isStartUnverified ? 'mayRestart' : 'restarts'
}

/** What is left of the recovery; a node that is being fenced has been offline for a minute at least. */
function secondsToRecovery({ state, offlineSeconds, isManager }: OutlookNode): RecoveryTime {
  const { from, to } = recoveryTime(isManager)
  const elapsed = offlineSeconds ?? { online: 0, offline: 0, fencing: 60, fenced: 120 }[state]
  // HA is about to start them, however long the rest took.
  if (state === 'fenced') return { from: 0, to: elapsed < to + 60 ? 60 : 0 }
  return { from: Math.max(0, from - elapsed), to: Math.max(0, to - elapsed) }
}

/** `in 2 to 4 minutes`, `within 3 minutes`, `within a minute`. */
export function describeWait({ from, to }: RecoveryTime, { ha }: Words): string {
  const { inMinutes, withinMinutes, withinOneMinute } = ha.outlook
  const [least, most] = [Math.round(from / 60), Math.ceil(to / 60)]
  if (most <= 1) return withinOneMinute
  return least < 1 || least >= most ? fill(withinMinutes, { most }) : fill(inMinutes, { least, most })
}

/** What to type for each guest, in this order. */
const commandsFor: Partial<Record<Forecast, string[]>> = {
  needsStart: ['{type} start {vmid}'],
  needsNode: ['node wake {node}'],
  noTarget: ['node wake {node}'],
  maintenance: ['node wake {node}'],
  tied: ['node wake {node}'],
  frozen: ['node wake {node}'],
  error: ['ha set {vmid} state:disabled', 'ha set {vmid} state:started'],
  disarmed: ['ha arm'],
  overdue: ['ha status', 'node wake {node}'],
}

/** `Quorate: 3 of 3 votes, can lose 1 more node`. */
export function describeQuorum(
  { expected, present, needed, quorate, margin }: Omit<Quorum, 'offline'>,
  { ha }: Words,
): string {
  const { quorum } = ha.outlook
  const values = { expected, present, needed, margin }
  if (!quorate) return fill(present < needed ? quorum.lost : quorum.lostUnclear, values)
  if (margin === undefined) return fill(quorum.unclear, values)
  const texts = [quorum.canLoseNone, quorum.canLoseOne]
  return fill(texts[margin] ?? quorum.canLoseMany, values)
}

const mostNames = 6

/** `web1, db1 and 3 more`. */
function listNames(guests: readonly OutlookGuest[], { words, language }: { words: Words; language: Language }): string {
  const names = guests.slice(0, mostNames).map(({ guest, name }) => name ?? guest)
  const rest = guests.length - names.length
  const all = rest > 0 ? [...names, fill(words.ha.outlook.more, { count: rest })] : names
  return new Intl.ListFormat(language, { type: 'conjunction' }).format(all)
}
