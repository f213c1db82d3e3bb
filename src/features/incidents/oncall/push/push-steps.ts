/**
 * The life of one push notification. Each step makes at most one request, and may be repeated after a crash.
 *
 *     sending → reporting → ringing → cancelling → finished
 *
 * `sending` retries temporary failures for 15 minutes, and `reporting` records the result with the incident or page.
 * Only Pushover's emergency messages ring: they repeat on the phone, and come with a receipt that is polled to learn
 * whether the person has acknowledged. If somebody acknowledges in the chat first, the ringing is cancelled.
 *
 * A crash after the server has accepted a message sends it again with the same id. ntfy then replaces the first copy,
 * and Pushover's copies are cancelled together by that id. Each result is recorded only once.
 */

import type { Log } from '../../../../core/log.ts'
import type { Secret } from '../../../../core/secret.ts'
import type { RecordCrypto } from '../../../../engine/store/record-crypto.ts'
import type { Notification } from '../../incidents.ts'
import { type NtfyTopic, publishToNtfy } from './ntfy.ts'
import { PushError, type PushMessage, type PushProblem, type PushService } from './push.ts'
import { type Pushover, ringForSeconds } from './pushover.ts'

/** What somebody is woken for: one alert of an incident (see `Incident.alerts`), or a colleague's `page`. */
export type PushCause = { kind: 'incident'; id: string; alerts: number } | { kind: 'page'; id: string }

export interface Push {
  id: string
  cause: PushCause
  person: string
  service: PushService
  state: 'sending' | 'reporting' | 'ringing' | 'cancelling' | 'finished'
  queuedAtMs: number
  /** No request is made before this time, by whichever worker. */
  notBeforeMs: number
  /** If this is in the future, the clock was set back since. Earlier releases did not store it. */
  storedAtMs?: number
  failedAttempts: number
  /** Why sending has ended without success. */
  problem?: PushProblem
  /** Encrypted. */
  receipt?: string
}

/** An incident or a page, as far as a push notification needs it. */
export interface PushSubject {
  /** Whether it still waits for somebody to acknowledge it. */
  isWaiting: boolean
  write(person: string): Promise<Omit<PushMessage, 'id'>>
  record(notification: Notification): Promise<unknown>
  acknowledge(person: string): Promise<unknown>
}

export interface PushContacts {
  ntfy?: NtfyTopic | undefined
  pushoverUser?: Secret | undefined
}

export interface StepOptions {
  recordCrypto: RecordCrypto
  /** There is no subject if its record no longer exists. */
  readSubject(cause: PushCause): Promise<PushSubject | undefined>
  contactsOf(person: string): PushContacts
  pushover: Pushover | undefined
  now(): number
  log: Pick<Log, 'warn'>
}

/** Pushover allows a receipt to be polled, and a failed request to be repeated, no sooner than this. */
export const requestGapMs = 5000
const maxRetryGapMs = 60_000
const retryForMs = 15 * 60_000
/** By then even a message that was accepted at the last attempt has stopped ringing. */
const followForMs = retryForMs + ringForSeconds * 1000

/** Takes the next step, and returns the notification as it is afterwards. */
export async function takeStep(push: Push, options: StepOptions): Promise<Push> {
  const subject = await options.readSubject(push.cause)
  if (!subject) return { ...push, state: 'finished' }

  switch (push.state) {
    case 'sending':
      return send(push, subject, options)
    case 'reporting':
      await recordResult(push, push.problem, subject)
      return { ...push, state: chooseStateAfterReport(push) }
    case 'ringing':
      return pollReceipt(push, subject, options).catch((error) => retryWhileRinging(push, error, options))
    case 'cancelling':
      return cancelRinging(push, options).catch((error) => retryWhileRinging(push, error, options))
    case 'finished':
      return push
  }
}

async function send(push: Push, subject: PushSubject, options: StepOptions): Promise<Push> {
  if (!subject.isWaiting) return { ...push, state: 'reporting', problem: { fault: 'not-needed', isRetried: false } }

  try {
    const message = { ...(await subject.write(push.person)), id: push.id }
    const { receipt } = await sendToContact(push, message, options)

    const accepted: Push = { ...push, state: 'reporting' }
    if (receipt !== undefined) accepted.receipt = options.recordCrypto.encrypt('push receipt', push.id, receipt)
    return accepted
  } catch (error) {
    if (!(error instanceof PushError)) throw error
    return retryOrGiveUp(push, error, subject, options)
  }
}

async function sendToContact(
  { person, service }: Push,
  message: PushMessage,
  { contactsOf, pushover }: StepOptions,
): Promise<{ receipt?: string | undefined }> {
  const { ntfy, pushoverUser } = contactsOf(person)
  if (service === 'pushover' && pushover && pushoverUser) return pushover.send(pushoverUser, message)
  if (service !== 'ntfy' || !ntfy) throw new PushError('no-contact')

  await publishToNtfy(ntfy, message)
  return {}
}

async function retryOrGiveUp(push: Push, error: PushError, subject: PushSubject, options: StepOptions): Promise<Push> {
  const { person, service, failedAttempts, queuedAtMs } = push
  const { fault, status } = error
  options.log.warn({ person, service, fault, status }, 'a push notification was not accepted')

  const gapMs = Math.min(requestGapMs * 2 ** failedAttempts, maxRetryGapMs)
  const notBeforeMs = options.now() + Math.max(gapMs, error.retryAfterMs)
  const isRetried = error.isTemporary && notBeforeMs <= queuedAtMs + retryForMs
  const problem = { fault, status, isRetried }
  if (!isRetried) return { ...push, state: 'reporting', problem }

  await recordResult(push, problem, subject)
  return { ...push, failedAttempts: failedAttempts + 1, notBeforeMs }
}

/** The first failure that is retried and the result are each recorded once. */
async function recordResult({ id, person, service }: Push, problem: PushProblem | undefined, subject: PushSubject) {
  const once = `push.${id}.${problem?.isRetried ? 'retried' : 'result'}`
  await subject.record({ how: service, to: person, result: problem ? 'failed' : 'delivered', problem, once })
}

function chooseStateAfterReport({ service, receipt, problem }: Push): Push['state'] {
  if (receipt !== undefined) return 'ringing'

  // An attempt whose answer was lost may have started the ringing.
  const mayRing = service === 'pushover' && problem?.fault === 'not-needed'
  return mayRing ? 'cancelling' : 'finished'
}

async function pollReceipt(push: Push, subject: PushSubject, options: StepOptions): Promise<Push> {
  const { recordCrypto, pushover, now, readSubject } = options
  const receipt = recordCrypto.decrypt('push receipt', push.id, push.receipt)
  if (!subject.isWaiting || !pushover || receipt === undefined) return { ...push, state: 'cancelling' }

  const status = await pushover.readReceipt(receipt)
  if (status === 'acknowledged') {
    // The request may have taken seconds, in which the incident may have got a new alert.
    const current = await readSubject(push.cause)
    if (current?.isWaiting) await current.acknowledge(push.person)
    return { ...push, state: 'cancelling' }
  }

  if (status === 'expired' || now() > push.queuedAtMs + followForMs) return { ...push, state: 'finished' }
  return { ...push, notBeforeMs: now() + requestGapMs }
}

async function cancelRinging(push: Push, { pushover }: StepOptions): Promise<Push> {
  await pushover?.stopRinging(push.id)
  return { ...push, state: 'finished' }
}

function retryWhileRinging(push: Push, error: unknown, { now, log }: StepOptions): Push {
  if (!(error instanceof PushError)) throw error

  const { person, state } = push
  log.warn({ person, state, fault: error.fault, status: error.status }, 'a request about a Pushover receipt failed')

  const notBeforeMs = now() + Math.max(requestGapMs, error.retryAfterMs)
  const isRetried = error.isTemporary && notBeforeMs <= push.queuedAtMs + followForMs
  return isRetried ? { ...push, notBeforeMs } : { ...push, state: 'finished' }
}
