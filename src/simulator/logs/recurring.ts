/**
 * Generates the log messages that a simulated node repeats on a schedule: those of the hourly cron job, and those of a
 * hung network card. `journal.ts` asks for the messages that have become due since it last did.
 */
import type { SimNode } from '../model/model.ts'
import type { LogMessage } from './journal.ts'
import { CARD_HANG } from './kernel-messages.ts'

type TimedMessage = LogMessage & { time: number }

interface Schedule {
  periodSeconds: number
  /** Any one of the times at which the message is written. The others are whole periods before and after it. */
  anchor: number
  /** After a long gap, only this many of the latest occurrences are generated. The journal would drop the rest. */
  maxCount: number
}

/** Runs at 17 minutes and 1 second past every hour. */
const CRON_HOURLY: Schedule = { periodSeconds: 3600, anchor: 17 * 60 + 1, maxCount: 72 }

/** Returns the messages that are due after `from` and no later than `to`, both in simulated seconds. */
export function recurringMessages(node: SimNode, from: number, to: number): TimedMessage[] {
  const messages = listTimes(CRON_HOURLY, from, to).flatMap(cronMessages)
  if (node.cardHangsSince === undefined) return messages

  // The driver's watchdog checks the card every two seconds.
  const driverChecks: Schedule = { periodSeconds: 2, anchor: node.cardHangsSince, maxCount: 900 }
  for (const time of listTimes(driverChecks, from, to)) messages.push({ ...CARD_HANG, time })
  return messages
}

function listTimes({ periodSeconds, anchor, maxCount }: Schedule, from: number, to: number): number[] {
  const lastIndex = Math.floor((to - anchor) / periodSeconds)
  const firstIndex = Math.max(Math.floor((from - anchor) / periodSeconds) + 1, lastIndex - maxCount + 1)

  const times: number[] = []
  for (let index = firstIndex; index <= lastIndex; index++) times.push(anchor + index * periodSeconds)
  return times
}

function cronMessages(time: number): TimedMessage[] {
  const pid = 20_000 + (Math.floor(time / 3600) % 5000) * 2
  const cron = { program: 'CRON', unit: 'cron.service', pid, time }
  return [
    { ...cron, text: 'pam_unix(cron:session): session opened for user root(uid=0) by (uid=0)' },
    { ...cron, pid: pid + 1, text: '(root) CMD (cd / && run-parts --report /etc/cron.hourly)' },
    { ...cron, text: 'pam_unix(cron:session): session closed for user root' },
  ]
}
