/**
 * Checks the migrations that high availability (HA) will start after its configuration changes, using the same checks
 * as the `vm migrate` command.
 *
 * HA itself checks nothing. It migrates a VM with the CPU type `host` to a node with any CPU, and it retries a failed
 * migration forever.
 */
import { joinInSentence } from '../../../core/cards/name-list.ts'
import { getLanguage, interpolate } from '../../../core/language.ts'
import type { Strings } from '../../../core/ports.ts'
import { vmidOfSid } from '../../guests/ha-state.ts'
import { warnOfMemoryShortage } from '../memory-shortage.ts'
import type { MigrationFacts } from '../migration.ts'
import { findObstacles } from '../obstacles/find-obstacles.ts'
import type { PredictedMove } from '../prediction/settle.ts'
import { failoverTexts } from './texts.ts'

export interface MigrationNotice {
  warnings: string[]
  /** Whether a migration would fail, which leaves its guest running where it is. */
  isBlocked: boolean
  /** Whether a migration could crash a guest, or couldn't be checked. */
  mayInterrupt: boolean
}

/** Returns a warning per guest and kind of obstacle, one per node that lacks memory, and one for unchecked guests. */
export function checkMigrations(
  facts: MigrationFacts,
  moves: readonly PredictedMove[],
  strings: Strings,
): MigrationNotice {
  const language = getLanguage(strings)
  const texts = failoverTexts[language]
  const guests = new Map(facts.model.guests.map((guest) => [guest.sid, guest]))
  const memoryWarnings = warnOfMemoryShortage(facts.model, moves, strings)
  const notice: MigrationNotice = {
    warnings: memoryWarnings,
    isBlocked: false,
    mayInterrupt: memoryWarnings.length > 0,
  }
  const uncheckedNames: string[] = []

  for (const { sid, from: node, targets } of moves) {
    const guest = guests.get(sid)
    if (!guest) continue
    if (!facts.snapshot.configs.has(vmidOfSid(sid))) {
      uncheckedNames.push(guest.name)
      continue
    }

    // HA picks one of the targets by load, so check them all. `isAllowed` means that local disks may be copied.
    const obstacles = targets.flatMap((target) =>
      findObstacles(facts.snapshot, guest, target, { isAllowed: true }).map((obstacle) => ({ ...obstacle, target })),
    )
    for (const why of new Set(obstacles.map((obstacle) => obstacle.why))) {
      if (why === 'unknown') {
        uncheckedNames.push(guest.name)
        continue
      }

      const sameKind = obstacles.filter((obstacle) => obstacle.why === why)
      const blockedTargets = [...new Set(sameKind.map(({ target }) => target))].join(` ${strings.ha.warnings.or} `)
      // `key` is the configuration entry that is in the way, such as `scsi0` or `hostpci0`.
      const values = { name: guest.name, guest: vmidOfSid(sid), key: sameKind[0]!.key, node, targets: blockedTargets }
      // A CPU mismatch only puts a live migration at risk. Every other obstacle makes it fail.
      const warning =
        why === 'cpu'
          ? interpolate(texts.riskyMigration, values)
          : interpolate(texts.blockedMigration, { ...values, why: interpolate(strings.hosts.stays[why], values) })
      notice.warnings.push(warning)
      if (why === 'cpu') notice.mayInterrupt = true
      else notice.isBlocked = true
    }
  }

  if (uncheckedNames.length > 0) {
    notice.warnings.push(describeUncheckedMigrations(uncheckedNames, strings))
    notice.mayInterrupt = true
  }
  return notice
}

export function describeUncheckedMigrations(names: readonly string[], strings: Strings): string {
  const language = getLanguage(strings)
  return interpolate(failoverTexts[language].uncheckedMigrations, { names: joinInSentence(names, language) })
}
