/**
 * Summarizes what happens to HA guests when a node is stopped on purpose, for the confirmation prompts of
 * `node shutdown`, `node reboot` and drills.
 *
 * Only straightforward HA recoveries are summarized. A guest whose recovery is uncertain or blocked keeps its own field
 * on the card, which explains why.
 */

import { joinInSentence } from '../../core/cards/name-list.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import { describeTarget } from '../guests/prediction.ts'
import type { Prediction } from '../ha/prediction/impact.ts'

const texts = defineTexts({
  en: {
    one: {
      restart: '{guests} will be down until HA starts it on {to}.',
      migrate: '{guests} will migrate live to {to}.',
      failback: 'Later it fails back to {home}.',
    },
    many: {
      restart: '{guests} will be down until HA starts them on {to}.',
      migrate: '{guests} will migrate live to {to}.',
      failback: 'Later they fail back to {home}.',
    },
  },
  es: {
    one: {
      restart: '{guests} no funcionará hasta que HA la inicie en {to}.',
      migrate: '{guests} migrará en caliente a {to}.',
      failback: 'Después vuelve a {home}.',
    },
    many: {
      restart: '{guests} no funcionarán hasta que HA las inicie en {to}.',
      migrate: '{guests} migrarán en caliente a {to}.',
      failback: 'Después vuelven a {home}.',
    },
  },
})

/** The reasons that only say how HA picks the target or moves the guest, which a summary can leave out. */
const plainCodes: readonly Prediction['code'][] = [
  'recovered',
  'recovered-only',
  'recovered-by-load',
  'recovered-preferred',
  'recovered-with',
  'migrates',
  'relocates',
]

/** Returns whether HA is predicted to move the guest to another node with no caveats. */
export function isPlainRecovery(prediction: Prediction): boolean {
  const { code, outcome, reason, tight, needsQdevice, replica, blocksShutdown, failbackRisk } = prediction
  const isMoving = outcome === 'moves' || outcome === 'migrates' || outcome === 'relocates'
  // `reason` is a failed read, `tight` means that memory may not suffice, and `replica` means that recent writes are
  // lost.
  const hasCaveat = reason || tight || needsQdevice || replica || blocksShutdown || failbackRisk
  return isMoving && plainCodes.includes(code) && !hasCaveat
}

/**
 * Describes the plain recoveries, grouping guests that move in the same way and have the same target and failback node.
 */
export function summarizeRecoveries(
  predictions: readonly Prediction[],
  strings: Strings,
  language: Language,
): string[] {
  const groups = Map.groupBy(predictions.filter(isPlainRecovery), (prediction) =>
    [prediction.outcome === 'migrates', describeTarget(prediction, strings), prediction.home].join(),
  )

  return [...groups.values()].map((group) => {
    const first = group[0]!
    const { restart, migrate, failback } = texts[language][group.length === 1 ? 'one' : 'many']
    const values = {
      guests: joinInSentence(
        group.map(({ name }) => name),
        language,
      ),
      to: describeTarget(first, strings),
    }
    const sentence = interpolate(first.outcome === 'migrates' ? migrate : restart, values)
    return first.home === undefined ? sentence : `${sentence} ${interpolate(failback, { home: first.home })}`
  })
}
