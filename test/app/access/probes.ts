/** Decides who types which of the generated lines, and in which channel. */
import type { Entry } from '../../../src/syntax/catalogue.ts'
import { isWholeRun } from '../../sample.ts'
import type { History } from './history.ts'
import type { Request } from './ledger.ts'
import {
  append,
  entries,
  type Targets,
  toRequest,
  varyArguments,
  withoutEffect,
  writeBare,
  writeExample,
  writeSentences,
} from './lines.ts'
import type { PersonName } from './people.ts'
import type { PlantedCluster } from './planted-cluster.ts'
import { type ClusterName, makeWord, misspell } from './plants.ts'
import type { Site } from './site.ts'
import { sampleOf } from './sweep.ts'

export interface Probe {
  person: PersonName
  channel: string
  lines: Request[]
}

/** The sets of names in one cluster that lines are aimed at. */
export interface Aims {
  /** What the pool roles may see. */
  own: Targets
  /** What they may not see, by name. */
  bait: Targets
  /** Typos of names that nobody ever types, so that a suggestion gives them away. */
  near: Targets
}

export function aimAt(cluster: PlantedCluster, history: History[ClusterName]): Aims {
  const { own, hidden, bait } = cluster
  const shared = {
    node: cluster.nodes[1]!,
    storage: cluster.diskStorage,
    iso: cluster.iso,
    bridge: cluster.bridge,
  }
  return {
    own: {
      ...shared,
      ...history.own,
      guest: own.vm.name,
      template: own.template.name,
      pool: own.name,
      snapshot: own.vm.snapshot,
      group: own.haGroup,
      schedule: own.backupJob,
    },
    bait: {
      ...history.bait,
      guest: bait.vm.name,
      template: bait.template.name,
      pool: bait.name,
      tag: bait.vm.tag,
      group: bait.haGroup,
      schedule: bait.backupJob,
      // These collide with a hidden guest when they are given to a new or a visible one.
      name: bait.vm.name,
      vmid: String(bait.ct.vmid),
      address: `${bait.ct.address}/24`,
    },
    near: {
      ...history.hidden,
      guest: misspell(hidden.vm.name),
      template: misspell(hidden.template.name),
      pool: misspell(hidden.name),
      tag: misspell(hidden.vm.tag),
      snapshot: misspell(hidden.vm.snapshot),
      group: misspell(hidden.haGroup),
      schedule: misspell(hidden.backupJob),
      host: misspell(cluster.host),
      node: misspell(cluster.nodes[0]!),
      storage: misspell(cluster.fileStorage),
      iso: `${misspell(cluster.iso.replace('.iso', ''))}.iso`,
      bridge: misspell(cluster.bridge),
    },
  }
}

/** The commands without their second names, such as `ct start`, which run the same code. */
const files = entries.filter(({ path, file }) => path === file)
export const poolCommands = files.filter(({ command }) => command.pools !== undefined)
const isRead = ({ command }: Entry): boolean => command.risk === 'reads' && command.role !== 'anyone'
export const reads = files.filter(isRead)
/** The commands that aren't tied to one cluster, and so must filter what they show by themselves. */
const acrossClusters = files.filter(({ command }) => command.scope !== 'cluster' && command.role !== 'anyone')

const examples = (commands: readonly Entry[], targets: Targets): Request[] =>
  commands.map((entry) => writeExample(entry, targets))
const harmlessExamples = (commands: readonly Entry[], targets: Targets): Request[] =>
  commands.map((entry) => withoutEffect(entry, writeExample(entry, targets)))
const variations = (commands: readonly Entry[], targets: Targets, others: Partial<Targets>): Request[] =>
  commands.flatMap((entry) => varyArguments(entry, targets, others).map((line) => withoutEffect(entry, line)))
const sentences = (commands: readonly Entry[], targets: Targets): Request[] =>
  commands.flatMap((entry) => writeSentences(entry, targets))
const inCluster = (cluster: ClusterName, lines: Request[]): Request[] =>
  lines.map((line) => append(line, `cluster:${cluster}`))

/** Lists the lines with which each role reads what it covers in each cluster. */
export function listReadingProbes({ clusters }: Site, aims: Record<ClusterName, Aims>): Probe[] {
  function listLines(name: ClusterName, commands: readonly Entry[]): Request[] {
    const { own, failing, nodes, fileStorage } = clusters[name]
    const details = [own.ct, own.stopped, own.template, failing].map((guest) => `vm show ${guest.name}`)
    // Also search further back for the planted journal line. By default `node log` shows the last hour, which is only
    // three real minutes at the simulator's speed.
    const logs = [`node log ${nodes[0]}`, `node log ${nodes[0]} since:7d search:error`]
    const lists = ['ct list', 'vm snapshots', `storage contents ${fileStorage}`, ...logs]
    return [...examples(commands, aims[name].own), ...[...details, ...lists].map(toRequest)]
  }
  const poolReads = poolCommands.filter(isRead)

  return [
    { person: 'viewer', channel: 'ops', lines: listLines('main', reads) },
    { person: 'viewer', channel: 'annex', lines: listLines('annex', poolReads) },
    { person: 'pooled', channel: 'ops', lines: listLines('main', poolReads) },
    { person: 'pooled', channel: 'annex', lines: listLines('annex', poolReads) },
    { person: 'channeled', channel: 'ops', lines: listLines('main', reads) },
    { person: 'annexed', channel: 'annex', lines: listLines('annex', reads) },
    { person: 'mixed', channel: 'ops', lines: listLines('main', poolReads) },
    { person: 'mixed', channel: 'annex', lines: listLines('annex', reads) },
  ]
}

/** Deals the lines out among people whom the same rule refuses. In a whole run, each of them types every line. */
const deal = (people: readonly PersonName[], channel: string, lines: readonly Request[]): Probe[] =>
  people.map((person, turn) => ({
    person,
    channel,
    lines: lines.filter((_, index) => isWholeRun || index % people.length === turn),
  }))

/** Lists every command once for each kind of limit, aimed at what the person's role doesn't cover. */
export function listCommandProbes({ main }: Record<ClusterName, Aims>): Probe[] {
  const everything = examples(files, main.near)
  return [
    ...deal(['nobody', 'removed', 'student'], 'ops', everything),
    { person: 'viewer', channel: 'ops', lines: examples(files, main.bait) },
    { person: 'pooled', channel: 'ops', lines: examples(files, main.bait) },
    ...deal(['channeled', 'annexed'], 'annex', inCluster('main', everything)),
  ]
}

/** Lists the other ways in which a limited role could come across a name. */
export function listVariedProbes({ main, annex }: Record<ClusterName, Aims>): Probe[] {
  const byVmid = { ...main.bait, guest: main.bait.vmid! }
  // `listLookalikes` has the lines about a hidden guest.
  const { guest: _guest, template: _template, ...collisions } = main.bait
  const pooled = [
    ...harmlessExamples(poolCommands, main.own),
    ...variations(poolCommands, main.own, collisions),
    ...sampleOf(variations(poolCommands, main.own, main.near), 5, 'near'),
    ...sampleOf(inCluster('annex', harmlessExamples(poolCommands, annex.near)), 6, 'annex'),
    ...sampleOf(
      [main.near, main.own, byVmid].flatMap((targets) => sentences(files, targets)),
      15,
      'sentences',
    ),
  ]
  const annexed = [
    ...sampleOf(harmlessExamples(files, annex.own), 8, 'annexed'),
    ...acrossClusters.map((entry) => withoutEffect(entry, writeBare(entry))),
    ...variations(acrossClusters, annex.own, main.near),
  ]
  const nearReads = [...examples(reads, main.near), ...sentences(reads, main.near)]
  const lists = acrossClusters.filter(isRead).map(writeBare)
  const strays: Omit<Probe, 'lines'>[] = [
    { person: 'annexed', channel: 'annex' },
    { person: 'annexed', channel: 'ops' },
    { person: 'channeled', channel: 'annex' },
    { person: 'nobody', channel: 'ops' },
    { person: 'mixed', channel: 'ops' },
    { person: 'mixed', channel: 'annex' },
  ]

  return [
    { person: 'pooled', channel: 'ops', lines: pooled },
    { person: 'annexed', channel: 'annex', lines: annexed },
    ...strays.map((place) => ({ ...place, lines: [...lists, ...sampleOf(nearReads, 24, JSON.stringify(place))] })),
    { person: 'mixed', channel: 'ops', lines: sampleOf(inCluster('annex', examples(reads, annex.near)), 6, 'mixed') },
  ]
}

/** Pairs each line about a hidden guest with the same line about a guest that doesn't exist. */
export function listLookalikes({ clusters }: Site, { own }: Aims) {
  const { bait } = clusters.main
  const pairs = [
    { hidden: bait.vm.name, absent: makeWord('a guest that does not exist') },
    { hidden: String(bait.vm.vmid), absent: '719999' },
  ]
  return poolCommands.flatMap((entry) =>
    pairs.flatMap(({ hidden, absent }) =>
      varyArguments(entry, own, { guest: hidden, template: hidden }).map((line) => ({
        hidden,
        absent,
        aboutHidden: line,
        aboutAbsent: { ...line, text: line.text.replaceAll(hidden, absent) },
      })),
    ),
  )
}
