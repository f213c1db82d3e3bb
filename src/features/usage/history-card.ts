/**
 * Builds the reply to `top GUEST period:week`, which goes with a chart of the guest's past usage and gives its average
 * and peak CPU and memory.
 *
 * Proxmox only keeps averages, over longer intervals for longer periods, and those intervals differ between versions. A
 * short peak disappears in a long average, so the reply states the interval that we find in the data.
 */
import { guestTitle } from '../../cluster/guests/guest.ts'
import { keepPeriod } from '../../cluster/guests/usage-chart.ts'
import { percentOf } from '../../core/cards/marks.ts'
import type { Answer } from '../../core/command.ts'
import { interpolate } from '../../core/language.ts'
import { commandButton, type Field } from '../../core/message.ts'
import { formatDuration, timestampMarkup } from '../../core/time.ts'
import { formatSize } from '../../core/values/args.ts'
import type { Guest, UsageSample } from '../../proxmox/port.ts'
import { noteField, topButton, type UsageContext } from './describe-usage.ts'

/** There is no `hour`, because plain `top GUEST` already shows the last hour. */
export const periods = ['day', 'week', 'month', 'year'] as const
export type Period = (typeof periods)[number]

export function describeHistory(
  guest: Guest,
  period: Period,
  history: readonly UsageSample[],
  context: UsageContext,
): Answer {
  const { history: texts, resources, labels } = context.texts
  const title = interpolate(texts.title, { subject: guestTitle(guest), period: texts.periods[period] })
  const otherPeriods = periods.filter((other) => other !== period)
  const actions = [
    ...otherPeriods.map((other) => commandButton(`top ${guest.vmid} period:${other}`, texts.buttons[other])),
    topButton(guest, context),
  ]

  const samples = keepPeriod(history, period)
  const measured = samples.filter(({ cpu }) => cpu !== undefined)
  // The last two samples tell us the interval that Proxmox has averaged over.
  const [previous, last] = samples.slice(-2)
  if (measured.length === 0 || !previous || !last) return { title, text: texts.none, actions }

  const summarize = (name: string, values: readonly number[], format: (value: number) => string): Field[] => {
    if (values.length === 0) return []
    const average = values.reduce((sum, value) => sum + value, 0) / values.length
    return [
      { name, value: interpolate(texts.summary, { average: format(average), most: format(Math.max(...values)) }) },
    ]
  }
  const listValues = (measure: 'cpu' | 'mem'): number[] => measured.flatMap((sample) => sample[measure] ?? [])
  const intervalValues = {
    step: formatDuration(last.time - previous.time),
    time: timestampMarkup(last.time * 1000, context),
  }

  const fields = [
    ...summarize(resources.cpu, listValues('cpu'), (share) => `${percentOf(share, 1)} %`),
    ...summarize(resources.memory, listValues('mem'), (bytes) => formatSize(Math.round(bytes))),
    noteField(labels.measured, interpolate(texts.steps, intervalValues)),
  ]
  // Tolerate one empty sample, since the newest one may not have been filled in yet.
  const hasGap = measured.length < samples.length - 1
  return hasGap ? { title, text: texts.gaps, fields, actions } : { title, fields, actions }
}
