/** Judges a step: first by what Proxmox shows, and then by whether Quorum's card says the same. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Message } from '../../src/core/message.ts'
import { bodyText, visibleText } from '../card-text.ts'

/** The message goes into the report, so it must not quote the cluster or a card. `detail` is shown only in the terminal. */
export class StepFailure extends Error {
  readonly detail: string

  constructor(message: string, detail = '') {
    super(message)
    this.detail = detail
  }
}

/** Sentences for the report, each with whether the suite has read that it is so. */
export type Facts = Record<string, boolean>

const listUntrue = (facts: Facts): string[] => Object.keys(facts).filter((fact) => !facts[fact])

export const saysCancelled = ({ title }: Message): boolean => /^(?:Cancelled|Cancelado):/.test(title)

/** The state `warning` is that of a success with a remark, and also that of a cancelled command. */
export const claimsSuccess = (card: Message): boolean => ['ok', 'warning'].includes(card.state) && !saysCancelled(card)

export function requireFacts(facts: Facts, card?: Message): void {
  const untrue = listUntrue(facts)
  if (untrue.length > 0) throw new StepFailure(`Not true: ${untrue.join('; ')}.`, card && visibleText(card))
}

/** @param names what the card must name, such as the VMID and the node that the suite has read */
export function judge(card: Message, facts: Facts, names: Record<string, string | number | undefined> = {}): void {
  const fault = findFault(card, facts, names)
  if (fault) throw new StepFailure(fault, visibleText(card))
}

function findFault(card: Message, facts: Facts, names: Record<string, unknown>): string | undefined {
  const untrue = listUntrue(facts).join('; ')
  const ending = [card.state, card.error?.code].filter(Boolean).join(', ')
  if (untrue && claimsSuccess(card)) return `The card claims success, but Proxmox does not show that ${untrue}.`
  if (untrue) return `Proxmox does not show that ${untrue}. The card says: ${ending}.`
  if (!claimsSuccess(card)) return `Proxmox shows the result, but the card says: ${ending}.`

  const words = bodyText(card).split(/[^\w-]+/)
  const unnamed = Object.keys(names).filter((what) => !words.includes(String(names[what])))
  return unnamed.length > 0 ? `The card does not name ${unnamed.join(' and ')}.` : undefined
}

interface Wait {
  signal?: AbortSignal | undefined
  minutes?: number | undefined
  intervalMs?: number
}

/** Calls `find` until it returns something. @param what names it in the report if the time runs out */
export async function waitFor<T>(
  what: string,
  find: () => Promise<T | undefined | false>,
  { signal, minutes = 10, intervalMs = 500 }: Wait = {},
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
