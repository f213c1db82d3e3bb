import { z } from 'zod'
import { arg } from '../../core/args.ts'
import { type Aliases, type Command, defineCommand, type Example, type Phrases, run } from '../../core/command.ts'
import { Refused } from '../../core/errors.ts'
import { findNode } from '../../core/guests/find.ts'
import { type Bilingual, fill } from '../../core/language.ts'
import { reads } from '../../core/needs.ts'
import type { ProxmoxPort, Words } from '../../core/ports.ts'
import type { JobRequest } from '../../core/worker.ts'
import {
  disarmedState,
  findManaged,
  type HaSite,
  numberOf,
  readHa,
  refuseWithoutQuorum,
  sidOf,
} from '../guests/ha-state.ts'
import { findObstacles, readMigrationFacts } from '../guests/migration.ts'
import { affinitiesOf, effectsOfMove, type MoveEffects, nodeAffinityOf, preferredNodes } from './affinity.ts'
import { intakeOf, receivingNodes } from './receiving-nodes.ts'

interface MoveOrder {
  sid: string
  name: string
  how: 'migrate' | 'relocate'
  from: string
  target: string
  /** Guests that HA moves with it, because a rule keeps them together. */
  along: string[]
  /** HA will fail it back from the target, because its affinity rule prefers another node. */
  failsBack?: true
}

interface MoveText {
  summary: string
  title: string
  running: string
  /** What it means for a VM, and for a container. */
  vm?: string
  ct: string
}

/**
 * Defines a command that has HA move a guest to another node. Proxmox accepts every such request and silently drops those
 * that it cannot fulfil, so the plan refuses them first. `worker` is `ha-move`.
 */
export function haMoveCommand(
  worker: { job(order: MoveOrder): JobRequest },
  definition: {
    how: MoveOrder['how']
    aliases: Aliases
    text: Bilingual<MoveText>
    phrases: Phrases
    examples: readonly Example[]
  },
): Command {
  const { how, aliases, text, phrases, examples } = definition
  return defineCommand({
    aliases,
    role: 'operator',
    risk: 'changes',
    needs: [reads.cluster, reads.guests, reads.nodes, reads.storages],
    args: z.object({ guest: arg.guest(), node: arg.node() }),
    positionals: ['guest', 'node'],
    text: { en: withShared(text.en, en), es: withShared(text.es, es) },
    phrases,
    examples,
    async plan({ args, proxmox, cluster, say, services, asker, signal }) {
      const { ha, labels } = services.words[asker.language]
      const site = await readHa(proxmox, signal)
      refuseWithoutQuorum(site, cluster)
      const managed = findManaged(site, args.guest, cluster)
      const { sid, name, vmid, title, resource } = managed
      const node = findNode(site.nodes, args.node, cluster).name
      const from = refuseDropped(site, managed, node)
      const affinities = affinitiesOf(site)
      const effects = effectsOfMove(affinities, sid, node, targetsOf(site))
      refuseByRules(effects, { name, guest: vmid, node })
      const { along } = effects
      const preferred = preferredNodes(affinities, sid, receivingNodes(site))
      const rule = nodeAffinityOf(affinities, sid)?.name
      const group = site.groups?.find((one) => one.group === rule)
      const failsBack = rule !== undefined && resource.failback && !group?.nofailback && !preferred.includes(node)
      const effect = sid.startsWith('ct:') ? 'ct' : text.en.vm && 'vm'
      const order = { sid, name, how, from, target: node, along, ...(failsBack ? { failsBack } : {}) }
      await refuseObstacles(proxmox, order, services.words[asker.language], signal)
      return run(worker.job(order), {
        title: say('title', { guest: title, node }),
        running: say('running', { guest: title, node }),
        node: from,
        shows: [
          { name: labels.node, value: `${from} → ${node}` },
          ...(along.length > 0 ? [{ name: say('along'), value: along.join(', ') }] : []),
        ],
        warnings: [
          ...(effect ? [say(effect, { node })] : []),
          ...(failsBack ? [say('failsBack', { rule, preferred: preferred.join(', '), node, vmid })] : []),
        ],
        explain: {
          shell: [`ha-manager ${how} ${sid} ${node}`],
          clicks: [how === 'migrate' ? fill(ha.clicks.move, { guest: vmid, node }) : ha.clicks.noClicks],
        },
        ...(stopsGuest(site, [sid, ...along], how) ? { risk: 'endangers' } : {}),
      })
    },
  })
}

/**
 * The node that the guest is on.
 * @throws Refused if the HA manager would drop the request
 */
function refuseDropped(
  site: HaSite,
  { sid, name, vmid, resource }: ReturnType<typeof findManaged>,
  node: string,
): string {
  const values = { name, guest: vmid, node }
  const entry = site.entries.find((one) => one.type === 'service' && one.sid === sid)
  if (disarmedState(site)) throw new Refused('ha-is-disarmed', values)
  if (!entry || entry.state === 'queued') throw new Refused('ha-still-queued', values)
  if (entry.crmState === 'error') throw new Refused('ha-error-first', values)
  if (resource.state === 'ignored') throw new Refused('ha-is-ignored', values)
  if (entry.node === node) throw new Refused('ha-already-there', values)
  const intake = intakeOf(site, node)
  if (intake === 'maintenance') throw new Refused('ha-in-maintenance', values)
  if (intake !== 'open') throw new Refused('ha-node-not-ready', values)
  const isBusy = ['migrate', 'relocate', 'fence', 'recovery', 'freeze'].includes(entry.crmState ?? '')
  if (isBusy) throw new Refused('ha-is-busy', { ...values, state: entry.state ?? '' })
  return entry.node
}

/** @throws Refused `ha-cannot-move` if the guest, or one that moves with it, cannot get to the target or start there */
async function refuseObstacles(
  proxmox: ProxmoxPort,
  { sid, along, how, target }: MoveOrder,
  words: Words,
  signal: AbortSignal,
): Promise<void> {
  const sids = [sid, ...along]
  const facts = await readMigrationFacts(proxmox, (guest) => sids.includes(sidOf(guest)), signal)
  for (const guest of facts.model.guests.filter((one) => sids.includes(one.sid))) {
    const whileMoved = { ...guest, running: guest.running && how === 'migrate' }
    const obstacle = findObstacles(facts, whileMoved, target, { isAllowed: true }).find(({ why }) => why !== 'unknown')
    if (!obstacle) continue
    const values = { name: guest.name, guest: numberOf(guest.sid), key: obstacle.key, node: target }
    throw new Refused('ha-cannot-move', { ...values, why: fill(words.hosts.stays[obstacle.why], values) })
  }
}

/** HA stops a running guest to relocate it, and to migrate a container. */
const stopsGuest = ({ guests }: HaSite, sids: readonly string[], how: MoveOrder['how']): boolean =>
  guests
    .filter((guest) => sids.includes(sidOf(guest)))
    .some(({ kind, status }) => status !== 'stopped' && (how === 'relocate' || kind === 'lxc'))

/** The node of each guest under HA, or the one that it is migrating to. */
const targetsOf = ({ entries, manager }: HaSite): Record<string, string> =>
  Object.fromEntries(
    entries
      .filter(({ type }) => type === 'service')
      .map(({ sid = '', node }) => [sid, manager?.services[sid]?.target ?? node]),
  )

/** @throws Refused if an affinity rule keeps the guest, or one that moves with it, away from the node */
function refuseByRules(
  { blocking: [blocks], barred: [bars] }: MoveEffects,
  values: Record<string, string | number>,
): void {
  if (bars) throw new Refused('ha-not-allowed', { ...values, sid: bars.sid, rule: bars.rule })
  if (blocks) throw new Refused('ha-is-blocked', { ...values, sid: blocks.sid, rule: blocks.rule })
}

/** The words of one command together with those that both share. */
const withShared = ({ summary, ...words }: MoveText, { args, words: shared }: typeof en) => ({
  summary,
  args,
  words: { ...shared, ...words } as typeof shared & Record<keyof typeof words, string>,
})

const en = {
  args: { guest: 'Name or VMID', node: 'The node to move it to' },
  words: {
    along: 'Moves with it',
    failsBack:
      'Affinity rule {rule} prefers {preferred}: HA fails it back there at once. To keep it on {node}: ha set {vmid} failback:false',
  },
}

const es = {
  args: { guest: 'Nombre o VMID', node: 'El nodo de destino' },
  words: {
    along: 'Se mueve también',
    failsBack:
      'La regla de afinidad {rule} prefiere {preferred}: HA devuelve el guest ahí enseguida (failback). Para dejarlo en {node}: ha set {vmid} failback:false',
  },
}
