/** The sentences, fields and buttons that the cards of `top` share. */

import { asDetail, percentOf } from '../../core/cards/marks.ts'
import { fill, type Locale } from '../../core/language.ts'
import { type Action, commandButton, type Field } from '../../core/message.ts'
import type { Words } from '../../core/ports.ts'
import { moment } from '../../core/time.ts'
import { formatSize, MiB } from '../../core/values/args.ts'
import type { Guest, NodeUsageSample, Task, UsageSample } from '../../proxmox/port.ts'
import { describeTask, guestsAtTimeOf } from '../../proxmox/tasks/task-titles.ts'
import { type Finding, pressureKeys } from './findings.ts'
import { findLatest, type NodeUsage, type Resource } from './read-usage.ts'
import type { UsageTexts } from './texts.ts'

export interface Reader extends Locale {
  texts: UsageTexts
  words: Words
  /** A role that is limited to pools sees neither the figures of nodes nor the tasks of other guests. */
  sees: 'everything' | 'own-pools'
  /** The guests that the reader may see, whether they run or not. */
  guests: readonly Guest[]
}

/** Proxmox does not know how fast disks and links are, so their bars are full at about 1 Gbit/s. */
export const fullBarBytesPerSecond = 120 * MiB

const maxNamedTasks = 3

const formatPercent = (percent: number): string => `${Math.round(percent)} %`

export const formatRate = (bytesPerSecond: number): string => `${formatSize(Math.round(bytesPerSecond))}/s`

export function formatAmount(resource: Resource, amount: number, { texts }: Reader): string {
  if (resource === 'cpu') return fill(texts.cores, { cores: Number(amount.toFixed(amount < 1 ? 2 : 1)) })
  return resource === 'memory' ? formatSize(amount) : formatRate(amount)
}

export function titleFinding({ of, resource, sign }: Finding, subject: string, { texts }: Reader): string {
  const { titles } = texts
  const values = { subject, object: texts.objects[resource] }
  if (sign === 'traffic') return fill(titles.traffic, values)
  if (sign !== 'full') return fill(titles.waits, values)
  if (of === 'node') return fill(resource === 'cpu' ? titles.nodeCpu : titles.nodeMemory, values)
  return fill(resource === 'cpu' ? titles.guestCpu : titles.guestMemory, values)
}

/** @param tense the sentences for now, or those for the past */
export function describeFinding(
  { resource, sign, value }: Finding,
  name: string,
  tense: Partial<UsageTexts['now']>,
  { texts }: Reader,
): string {
  const shown = sign === 'traffic' ? formatRate(value) : formatPercent(value)
  return fill(tense[sign] ?? '', { name, value: shown, object: texts.objects[resource] })
}

/** A finding of a node, with what is uncertain about it. */
export function describeNodeFinding(finding: Finding, { node, history }: NodeUsage, reader: Reader): string {
  const sentence = describeFinding(finding, node.name, reader.texts.now, reader)
  const mayIncludeZfs = finding.resource === 'memory' && findLatest(history)?.arcsize === undefined
  return mayIncludeZfs ? `${sentence} ${reader.texts.mayBeZfs}` : sentence
}

export const describeMissingStatistics = ({ node, statistics }: NodeUsage, { texts }: Reader): string =>
  fill(statistics === 'offline' ? texts.offline : texts.noStatistics, { node: node.name })

export function keepVisibleTasks(tasks: readonly Task[], { sees, guests }: Reader): Task[] {
  if (sees === 'everything') return [...tasks]
  const vmids = new Set(guests.map(({ vmid }) => String(vmid)))
  return tasks.filter(({ id }) => vmids.has(id))
}

/** @param allTasks tell whether a VMID has been given to another guest since */
export function listTasks(tasks: readonly Task[], allTasks: readonly Task[], reader: Reader): string {
  const { texts, words, guests } = reader
  const at = (seconds: number): string => moment(seconds * 1000, reader, 'time')

  const named = tasks.slice(0, maxNamedTasks).map((task) => {
    const values = { task: describeTask(task, guestsAtTimeOf(task, allTasks, guests), words), from: at(task.starttime) }
    if (task.endtime === undefined) return fill(texts.taskSince, values)
    return fill(texts.taskBetween, { ...values, to: at(task.endtime) })
  })
  return tasks.length > named.length ? `${named.join('; ')} (+${tasks.length - named.length})` : named.join('; ')
}

/** A field with a bar. `percent` is absent if it is unknown. */
export function percentField(name: string, percent: number | undefined, { words }: Reader): Field {
  if (percent === undefined) return { name, value: words.say.unknown }
  return { name, value: formatPercent(percent), percent: percentOf(percent, 100) }
}

export function iowaitField(name: string, { history }: NodeUsage, reader: Reader): Field {
  const iowait = findLatest(history)?.iowait
  return percentField(name, iowait === undefined ? undefined : iowait * 100, reader)
}

/** There are none before Proxmox VE 9. */
export function pressureFields(sample: UsageSample | NodeUsageSample | undefined, reader: Reader): Field[] {
  const { labels, objects } = reader.texts
  return pressureKeys
    .filter(([, key]) => sample?.[key] !== undefined)
    .map(([resource, key]) => percentField(fill(labels.waitsFor, { object: objects[resource] }), sample?.[key], reader))
}

export const noteField = (name: string, value: string): Field => asDetail({ name, value })

export const guestButton = ({ vmid, name }: Guest, { texts }: Reader): Action =>
  commandButton(`top ${vmid}`, fill(texts.buttons.top, { name }))

export const nodeButton = (name: string, { texts }: Reader): Action =>
  commandButton(`top ${name}`, fill(texts.buttons.top, { name }))

export const whyButton = (subject: string | number, name: string, { texts }: Reader): Action =>
  commandButton(`why ${subject}`, fill(texts.buttons.why, { name }))

const maxButtons = 4

export const firstButtons = (buttons: readonly Action[]): Action[] =>
  [...new Map(buttons.map((button) => [button.id, button])).values()].slice(0, maxButtons)
