/**
 * Delivers slash commands, interactions and events from the fake Slack server to the app under test, and checks that
 * the app acknowledges each in time. The transport, a `ChatSender`, is either Socket Mode or HTTP.
 */
import { randomUUID } from 'node:crypto'
import { type Fields, fields, string } from './fields.ts'
import type { Transcript } from './transcript.ts'

/** The type of an envelope, as Socket Mode names it. Over HTTP, it determines how the body is encoded. */
export type DeliveryKind = 'slash_commands' | 'interactive' | 'events_api'

export interface Retry {
  num: number
  reason: string
}

/** One item that Slack sends to the app, as a WebSocket message or an HTTP POST. */
export interface Envelope {
  id: string
  kind: DeliveryKind
  payload: Fields
  retry: Retry | undefined
}

/** Sends an envelope to the app and resolves with the body of its acknowledgement. Rejects if delivery fails. */
export type ChatSender = (envelope: Envelope) => Promise<Fields>

/** The result of delivering an envelope. */
export interface Delivery {
  kind: DeliveryKind
  payload: Fields
  /** The acknowledgement's body, or `{}` if it had none. Undefined if a user would have seen a failure. */
  ack: Fields | undefined
  /** Not rounded, because most acknowledgements take less than a millisecond. */
  elapsedMs: number
}

/** Describes an envelope for error messages, as in `slash command /pve status`. */
function nameOf({ kind, payload }: Envelope): string {
  if (kind === 'slash_commands') return `slash command ${string(payload.command)} ${string(payload.text)}`.trim()
  if (kind === 'events_api') return `event ${string(fields(payload.event).type)}`
  const first = fields(Array.isArray(payload.actions) ? payload.actions[0] : payload)
  return `${string(payload.type)} ${string(first.action_id) || string(fields(payload.view).callback_id)}`.trim()
}

/**
 * Creates `deliver`, which sends an envelope and waits for the acknowledgement. It never rejects. A missing or late
 * acknowledgement and an unreachable app are recorded as violations instead, because a user would see "did not
 * respond".
 */
export function createDeliverer(sender: () => ChatSender, transcript: Transcript, ackTimeoutMs: number) {
  const timers = new Set<NodeJS.Timeout>()

  function deliver(kind: DeliveryKind, payload: Fields, retry?: Retry): Promise<Delivery> {
    const envelope: Envelope = { id: randomUUID(), kind, payload, retry }
    const startedMs = performance.now()
    const elapsed = () => performance.now() - startedMs
    return new Promise((resolve) => {
      let timedOut = false
      const timer = setTimeout(() => {
        timedOut = true
        transcript.violations.push(`${nameOf(envelope)}: no ack within ${ackTimeoutMs} ms`)
        finish(undefined)
      }, ackTimeoutMs)
      timers.add(timer)
      const finish = (ack: Fields | undefined) => {
        clearTimeout(timer)
        timers.delete(timer)
        resolve({ kind, payload, ack, elapsedMs: elapsed() })
        transcript.changed()
      }
      sender()(envelope).then(
        (ack) => {
          // Both checks are needed: a timer can fire a millisecond early, and it fires late in a busy process.
          const isLate = timedOut || elapsed() > ackTimeoutMs
          if (isLate) transcript.violations.push(`${nameOf(envelope)}: ack after ${Math.round(elapsed())} ms`)
          finish(ack)
        },
        (error: Error) => {
          transcript.violations.push(`${nameOf(envelope)}: ${error.message}`)
          finish(undefined)
        },
      )
    })
  }

  /** Stops waiting for pending acknowledgements, without recording violations. */
  function stop(): void {
    for (const timer of timers) clearTimeout(timer)
  }

  return { deliver, stop }
}

export type Deliver = ReturnType<typeof createDeliverer>['deliver']
