/**
 * Assertions for the steps of the acceptance test. A step passes if Proxmox shows the expected result and Quorum's chat
 * message (the card) agrees. This catches both a false claim of success and a false report of failure.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Message } from '../../src/core/message.ts'
import { bodyText, visibleText } from '../card-text.ts'

/**
 * Fails a step. The message goes into the shareable report, so it must not quote the cluster or a card. Put that in
 * `detail`, which is only shown in the terminal.
 */
export class StepFailure extends Error {
  readonly detail: string

  constructor(message: string, detail = '') {
    super(message)
    this.detail = detail
  }
}

/** Maps statements about the cluster, worded for the report, to whether we found them to be true. */
export type Facts = Record<string, boolean>

const listUntrue = (facts: Facts): string[] => Object.keys(facts).filter((fact) => !facts[fact])

export const saysCancelled = ({ title }: Message): boolean => /^(?:Cancelled|Cancelado):/.test(title)

/** Returns whether the card reports success. `warning` can mean either success with a remark or a cancellation. */
export const claimsSuccess = (card: Message): boolean => ['ok', 'warning'].includes(card.state) && !saysCancelled(card)

export function requireFacts(facts: Facts, card?: Message): void {
  const untrue = listUntrue(facts)
  if (untrue.length > 0) throw new StepFailure(`Not true: ${untrue.join('; ')}.`, card && visibleText(card))
}

/**
 * Throws a `StepFailure` unless all `facts` are true, the card reports success, and the card mentions all `names`.
 * @param names values that must appear on the card, such as the VMID and node. The report only shows their keys.
 */
export function judge(card: Message, facts: Facts, names: Record<string, string | number | undefined> = {}): void {
  const fault = findFault(card, facts, names)
  if (fault) throw new StepFailure(fault, visibleText(card))
}

function findFault(card: Message, facts: Facts, names: Record<string, unknown>): string | undefined {
  const untrue = listUntrue(facts).join('; ')
  const cardOutcome = [card.state, card.error?.code].filter(Boolean).join(', ')
  if (untrue && claimsSuccess(card)) return `The card claims success, but Proxmox does not show that ${untrue}.`
  if (untrue) return `Proxmox does not show that ${untrue}. The card says: ${cardOutcome}.`
  if (!claimsSuccess(card)) return `Proxmox shows the result, but the card says: ${cardOutcome}.`

  const words = bodyText(card).split(/[^\w-]+/)
  const unmentioned = Object.keys(names).filter((what) => !words.includes(String(names[what])))
  return unmentioned.length > 0 ? `The card does not name ${unmentioned.join(' and ')}.` : undefined
}

interface WaitOptions {
  signal?: AbortSignal | undefined
  minutes?: number | undefined
  intervalMs?: number
}

/**
 * Polls `find` until it returns a truthy value, and returns that value. Throws a `StepFailure` on timeout.
 * @param what describes what we are waiting for, in the timeout message
 */
export async function waitFor<T>(
  what: string,
  find: () => Promise<T | undefined | false>,
  { signal, minutes = 10, intervalMs = 500 }: WaitOptions = {},
): Promise<T> {
  const deadline = performance.now() + minutes * 60_000
  while (performance.now() < deadline) {
    signal?.throwIfAborted()
    const found = await find()
    if (found) return found
    await sleep(intervalMs)
  }
  throw new StepFailure(`Waited ${minutes} min in vain for ${what}.`)
}
