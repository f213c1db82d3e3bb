import { CardStage } from '../../../core/cards/outbox.ts'
import type { CardClicks, Click, DispatchServices } from '../../../core/events.ts'
import { fill, type Language } from '../../../core/language.ts'
import { commandButton, type Message } from '../../../core/message.ts'
import { requireRole } from '../../../core/orders/rights.ts'
import type { Outage } from './outage.ts'
import { nameRuleJob } from './rule-jobs.ts'
import { upsTexts } from './texts.ts'
import { parseOutageCard } from './ups-cards.ts'
import { type AbortResult, abort } from './ups-state.ts'
import type { UpsStore } from './ups-store.ts'

const line = 'abort cluster shutdown'

interface Aborting {
  clicked: Click
  cluster: string
  beganAtMs: number
}

interface Outcome {
  result: AbortResult
  outage: Outage | undefined
}

/** Takes Abort on the card of an outage, in any of its channels. It needs the role that cancels a job. */
export const abortClicks =
  (store: UpsStore): CardClicks =>
  async (clicked, { language }, services) => {
    const beganAtMs = clicked.action === 'cancel' ? parseOutageCard(clicked.card) : undefined
    if (beganAtMs === undefined) return undefined

    const cluster = (await services.outbox.find(clicked.card))?.cluster
    if (cluster === undefined) return undefined

    const take = async (): Promise<void> => {
      const { identity, target, card: thread, event } = clicked
      const place = { cluster, channel: target }
      const role = await services.access.roleOf(identity, place)
      requireRole(role, { command: 'job cancel', needs: 'operator', identity, place, language }, services)

      const outcome = await abortCountdown({ clicked, cluster, beganAtMs }, store, services)

      const message = { ...describeOutcome(outcome, { cluster, language }, services), thread }
      const key = `r-${services.hash(event)}`
      await services.outbox.put({ key, target, thread, cluster, language, message, order: CardStage.final })
    }
    return { line: 'cancel', isRepeatable: true, take }
  }

async function abortCountdown(aborting: Aborting, store: UpsStore, { audit }: DispatchServices): Promise<Outcome> {
  const { clicked, cluster, beganAtMs } = aborting
  const { identity: who, target, card, action } = clicked
  const entry = { who, target, cluster, card, action, line, path: 'cluster shutdown' }

  let state = await store.read(cluster)
  let { result } = abort(state, beganAtMs, who)

  if (result === 'aborted') {
    await audit({ kind: 'rejected', ...entry })
    // The countdown may have ended since it was read.
    state = await store.update(cluster, (current) => {
      const aborted = abort(current, beganAtMs, who)
      result = aborted.result
      return aborted.state
    })
  }

  if (result !== 'aborted') await audit({ kind: 'refused', ...entry, result })
  return { result, outage: state.outage }
}

function describeOutcome(
  { result, outage }: Outcome,
  { cluster, language }: { cluster: string; language: Language },
  { access, hash }: DispatchServices,
): Message {
  const say = upsTexts[language].abort
  const who = outage?.abortedBy && access.nameOf(outage.abortedBy)
  const title = fill(say[result], { cluster, who })

  if (result === 'aborted' || result === 'aborted-before') return { title, state: 'ok' }
  if (result === 'over' || !outage?.order || outage.order.end) return { title, state: 'refused' }

  const cancel = commandButton(`job cancel ${nameRuleJob({ cluster, hash }, outage, outage.order)}`, say.cancelJob)
  return { title, state: 'refused', text: say.tooLateText, actions: [cancel] }
}
