/**
 * Checks the migrations that HA (high availability) makes because of a change of its configuration, with the checks of
 * `vm migrate`. HA itself checks nothing: it migrates a VM with the CPU type `host` to any CPU, and repeats a failed
 * migration without end.
 */
import { joinInSentence } from '../../../core/cards/name-list.ts'
import { getLanguage, interpolate } from '../../../core/language.ts'
import type { Strings } from '../../../core/ports.ts'
import { vmidOfSid } from '../../guests/ha-state.ts'
import { findObstacles, type MigrationFacts, type Obstacle } from '../migration.ts'
import type { PredictedMove } from '../prediction/settle.ts'
import { failoverTexts } from './texts.ts'

export interface MigrationNotice {
  warnings: string[]
  /** The kinds of obstacle that were found. */
  obstacles: Obstacle['why'][]
}

export function checkMigrations(
  facts: MigrationFacts,
  moves: readonly PredictedMove[],
  strings: Strings,
): MigrationNotice {
  const language = getLanguage(strings)
  const texts = failoverTexts[language]
  const guests = new Map(facts.model.guests.map((guest) => [guest.sid, guest]))
  const notice: MigrationNotice = { warnings: [], obstacles: [] }
  const uncheckedNames: string[] = []

  for (const { sid, from: node, targets } of moves) {
    const guest = guests.get(sid)
    if (!guest) continue
    if (!facts.snapshot.configs.has(vmidOfSid(sid))) {
      uncheckedNames.push(guest.name)
      continue
    }

    // HA chooses among the targets by their load, so an obstacle on any of them counts.
    const found = targets.flatMap((target) =>
      findObstacles(facts, guest, target, { isAllowed: true }).map((obstacle) => ({ ...obstacle, target })),
    )
    for (const why of new Set(found.map((obstacle) => obstacle.why))) {
      if (why === 'unknown') {
        uncheckedNames.push(guest.name)
        continue
      }

      const ofKind = found.filter((obstacle) => obstacle.why === why)
      const blockedTargets = [...new Set(ofKind.map(({ target }) => target))].join(` ${strings.ha.warnings.or} `)
      const values = { name: guest.name, guest: vmidOfSid(sid), key: ofKind[0]!.key, node, targets: blockedTargets }
      const warning =
        why === 'cpu'
          ? interpolate(texts.riskyMigration, values)
          : interpolate(texts.blockedMigration, { ...values, why: interpolate(strings.hosts.stays[why], values) })
      notice.warnings.push(warning)
      notice.obstacles.push(why)
    }
  }

  if (uncheckedNames.length > 0)
    notice.warnings.push(interpolate(texts.uncheckedMigrations, { names: joinInSentence(uncheckedNames, language) }))
  return notice
}
