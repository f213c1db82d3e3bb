/**
 * Checks whether migrating guests fit into the memory of their target nodes. Proxmox doesn't check this, and a node
 * that runs out of memory kills guests. A plan that gets one of these warnings asks the user first.
 */
import { joinInSentence } from '../../core/cards/name-list.ts'
import { defineTexts, getLanguage, interpolate } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import { formatSize } from '../../core/values/args.ts'
import { freeMemoryOf } from '../guests/free-memory.ts'
import type { ClusterModel } from './cluster-model.ts'

const texts = defineTexts({
  en: { shortage: 'Only {free} of memory is free on {nodes}, and {names} may use {memory}.' },
  es: { shortage: 'Solo hay {free} de memoria libre en {nodes}, y harían falta hasta {memory} para {names}.' },
})

/** A migration to one node, or to whichever of several nodes HA chooses. */
type Migration = { sid: string } & ({ target: string } | { targets: readonly string[] })

const listTargets = (move: Migration): readonly string[] => ('target' in move ? [move.target] : move.targets)

/** Returns a warning for each target, or choice of targets, with less free memory than its arriving guests may use. */
export function warnOfMemoryShortage(
  { nodes, guests }: Pick<ClusterModel, 'nodes' | 'guests'>,
  moves: readonly Migration[],
  strings: Strings,
): string[] {
  const language = getLanguage(strings)
  const warnings: string[] = []

  for (const sameTargets of Map.groupBy(moves, (move) => listTargets(move).join()).values()) {
    const targetNames = listTargets(sameTargets[0]!)
    const targets = nodes.filter(({ name }) => targetNames.includes(name))
    // Proxmox reports 0 bytes of memory for a node without statistics, as just after its boot.
    if (targets.some(({ maxMemory }) => maxMemory === 0)) continue

    const sids = new Set(sameTargets.map(({ sid }) => sid))
    const arriving = guests.filter(({ sid, running }) => running && sids.has(sid))
    const neededBytes = arriving.reduce((sum, { memory }) => sum + memory, 0)
    const freeBytes = targets.reduce((sum, node) => sum + freeMemoryOf(node), 0)
    if (neededBytes <= freeBytes) continue

    const names = arriving.map(({ name }) => name)
    warnings.push(
      interpolate(texts[language].shortage, {
        free: formatSize(freeBytes),
        nodes: targetNames.join(', '),
        names: joinInSentence(names, language),
        memory: formatSize(neededBytes),
      }),
    )
  }
  return warnings
}
