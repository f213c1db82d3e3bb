/**
 * The sentences, fields and buttons that are shared by the replies of the `top` command, which shows what is using a
 * cluster's CPU, memory, disks and network.
 *
 * We report two measures of waiting. Pressure is the share of time in which Linux processes waited for a resource. I/O
 * wait is the share of time in which a node's CPUs were idle while waiting for disks.
 */
import { asDetail, percentOf } from '../../core/cards/marks.ts'
import { andMore } from '../../core/cards/name-list.ts'
import { interpolate, type Locale } from '../../core/language.ts'
import { type Action, commandButton, type Field, maxButtons } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import { timestampMarkup } from '../../core/time.ts'
import { formatSize, MiB } from '../../core/values/args.ts'
import type { Guest, NodeUsageSample, Task, UsageSample } from '../../proxmox/port.ts'
import { describeTask, guestsAtTimeOf } from '../../proxmox/tasks/task-titles.ts'
import { pressureKeys, type UsageFinding } from './findings.ts'
import { findLatest, type NodeUsage, type Resource } from './read-usage.ts'
import type { UsageTexts } from './texts.ts'

export interface UsageContext extends Locale {
  texts: UsageTexts
  strings: Strings
  /** `own-pools` means the user's role is limited to some pools, which hides node figures and other guests' tasks. */
  sees: 'everything' | 'own-pools'
  /** The guests that the user is allowed to see, whether or not they are running. */
  guests: readonly Guest[]
}

/** The rate that fills a bar, about 1 Gbit/s. Proxmox doesn't know how fast the disks and links really are. */
export const fullBarBytesPerSecond = 120 * MiB

const maxNamedTasks = 3

const formatPercent = (percent: number): string => `${Math.round(percent)} %`

export const formatRate = (bytesPerSecond: number): string => `${formatSize(Math.round(bytesPerSecond))}/s`

export function formatAmount(resource: Resource, amount: number, { texts }: UsageContext): string {
  if (resource === 'cpu') return interpolate(texts.cores, { cores: Number(amount.toFixed(amount < 1 ? 2 : 1)) })
  return resource === 'memory' ? formatSize(amount) : formatRate(amount)
}

/**
 * Returns a title for a finding, such as "Node pve1 is short of CPU" for
 * `{ of: 'node', resource: 'cpu', sign: 'full' }`.
 */
export function titleFinding({ of, resource, sign }: UsageFinding, subject: string, { texts }: UsageContext): string {
  const { titles } = texts
  const values = { subject, object: texts.objects[resource] }
  if (sign === 'traffic') return interpolate(titles.traffic, values)
  if (sign !== 'full') return interpolate(titles.waits, values)
  if (of === 'node') return interpolate(resource === 'cpu' ? titles.nodeCpu : titles.nodeMemory, values)
  return interpolate(resource === 'cpu' ? titles.guestCpu : titles.guestMemory, values)
}

/**
 * Describes a finding in one sentence. Returns an empty string if `tense` has no template for it.
 * @param tense the templates in the present tense (`texts.now`) or the past tense (`texts.past`)
 */
export function describeUsageFinding(
  { resource, sign, value }: UsageFinding,
  name: string,
  tense: Partial<UsageTexts['now']>,
  { texts }: UsageContext,
): string {
  const template = tense[sign]
  if (template === undefined) return ''

  const formattedValue = sign === 'traffic' ? formatRate(value) : formatPercent(value)
  return interpolate(template, { name, value: formattedValue, object: texts.objects[resource] })
}

/** Describes a node's finding, with a caveat if its memory figure may include the ZFS cache. */
export function describeNodeFinding(
  finding: UsageFinding,
  { node, history }: NodeUsage,
  context: UsageContext,
): string {
  const sentence = describeUsageFinding(finding, node.name, context.texts.now, context)
  const mayIncludeZfs = finding.resource === 'memory' && findLatest(history)?.arcsize === undefined
  return mayIncludeZfs ? `${sentence} ${context.texts.mayBeZfs}` : sentence
}

export const describeMissingStatistics = ({ node, statistics }: NodeUsage, { texts }: UsageContext): string =>
  interpolate(statistics === 'offline' ? texts.offline : texts.noStatistics, { node: node.name })

/** Returns the tasks that the user may see: all of them, or only those of the guests in the user's pools. */
export function keepVisibleTasks(tasks: readonly Task[], { sees, guests }: UsageContext): Task[] {
  if (sees === 'everything') return [...tasks]
  const vmids = new Set(guests.map(({ vmid }) => String(vmid)))
  return tasks.filter(({ id }) => vmids.has(id))
}

/**
 * Lists the first few tasks with their times.
 * @param allTasks used to detect whether a task's VMID has since been reused by another guest
 */
export function listTasks(tasks: readonly Task[], allTasks: readonly Task[], context: UsageContext): string {
  const { texts, strings, guests } = context
  const formatTime = (seconds: number): string => timestampMarkup(seconds * 1000, context, 'time')

  const named = tasks.slice(0, maxNamedTasks).map((task) => {
    const values = {
      task: describeTask(task, guestsAtTimeOf(task, allTasks, guests), strings),
      from: formatTime(task.starttime),
    }
    if (task.endtime === undefined) return interpolate(texts.taskSince, values)
    return interpolate(texts.taskBetween, { ...values, to: formatTime(task.endtime) })
  })
  if (tasks.length > named.length) named.push(andMore(tasks.length - named.length, context.language))
  return named.join('; ')
}

/** Builds a field with a percentage bar, or one that says "unknown" if `percent` is undefined. */
export function percentField(name: string, percent: number | undefined, { strings }: UsageContext): Field {
  if (percent === undefined) return { name, value: strings.common.unknown }
  return { name, value: formatPercent(percent), percent: percentOf(percent, 100) }
}

export function iowaitField(name: string, { history }: NodeUsage, context: UsageContext): Field {
  const iowait = findLatest(history)?.iowait
  return percentField(name, iowait === undefined ? undefined : iowait * 100, context)
}

/** Builds a field for each kind of pressure in the sample. Before Proxmox VE 9 there are none. */
export function pressureFields(sample: UsageSample | NodeUsageSample | undefined, context: UsageContext): Field[] {
  const { labels, objects } = context.texts
  return pressureKeys
    .filter(([, key]) => sample?.[key] !== undefined)
    .map(([resource, key]) =>
      percentField(interpolate(labels.waitsFor, { object: objects[resource] }), sample?.[key], context),
    )
}

/** Builds a footnote, such as how a figure was measured. */
export const noteField = (name: string, value: string): Field => asDetail({ name, value })

export const topButton = ({ vmid, name }: Guest, { texts }: UsageContext): Action =>
  commandButton(`top ${vmid}`, interpolate(texts.buttons.top, { name }))

export const nodeButton = (name: string, { texts }: UsageContext): Action =>
  commandButton(`top ${name}`, interpolate(texts.buttons.top, { name }))

export const whyButton = (subject: string | number, name: string, { texts }: UsageContext): Action =>
  commandButton(`why ${subject}`, interpolate(texts.buttons.why, { name }))

/** Removes duplicate buttons and keeps the first `maxButtons`. */
export const firstButtons = (buttons: readonly Action[]): Action[] =>
  [...new Map(buttons.map((button) => [button.id, button])).values()].slice(0, maxButtons)
