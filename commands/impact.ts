import { z } from 'zod'
import { disarmedState } from '../src/cluster/guests/ha-state.ts'
import { readSite } from '../src/cluster/guests/prediction.ts'
import { readNodeStop } from '../src/cluster/ha/node-stop.ts'
import { drillKinds } from '../src/cluster/ha/prediction/impact.ts'
import { nodeImpactCard, storageImpactCard } from '../src/cluster/ha/prediction/impact-card.ts'
import { findStorage } from '../src/cluster/storage/find-storage.ts'
import { arg } from '../src/core/args.ts'
import { answer, defineCommand } from '../src/core/command.ts'
import { Refused } from '../src/core/errors.ts'
import { hasLeftCluster } from '../src/core/evidence/node-liveness.ts'
import { reads } from '../src/core/needs.ts'
import { closestMatches } from '../src/core/parsing/closest-matches.ts'
import type { StorageConfig } from '../src/proxmox/port.ts'

/** What would happen if a node or a storage failed: a prediction, which `drill run` tests. */
export default defineCommand({
  aliases: { es: ['impacto'] },
  role: 'viewer',
  risk: 'reads',
  needs: [reads.cluster, reads.guests, reads.nodes, reads.storages],
  args: z.object({
    what: arg.node(),
    kind: arg.choice(drillKinds).prefault('power'),
    storage: arg.storage().optional(),
  }),
  positionals: ['what'],
  text: {
    en: {
      summary: 'What would happen if this node or storage failed',
      args: {
        what: 'A node or a storage',
        kind: 'How the node fails',
        storage: 'The storage that the node loses (kind:storage)',
      },
      refusals: {
        'already-offline': { says: 'Node {node} is already offline.', hint: 'why {node}' },
        'no-such-subject': {
          says: '{cluster} has no node or storage {given}. It has: {names}.',
          hint: 'impact {first}',
        },
        'which-storage': {
          says: 'Which storage does {node} lose? {names}.',
          hint: 'impact {node} kind:storage storage:{first}',
        },
      },
    },
    es: {
      summary: 'Qué pasaría si fallara este nodo o almacenamiento',
      args: {
        what: 'Un nodo o un almacenamiento',
        kind: 'Cómo falla el nodo',
        storage: 'El almacenamiento que pierde el nodo (kind:storage)',
      },
      refusals: {
        'already-offline': { says: 'El nodo {node} ya está fuera de línea.', hint: 'why {node}' },
        'no-such-subject': {
          says: '{cluster} no tiene un nodo ni un almacenamiento {given}. Tiene: {names}.',
          hint: 'impact {first}',
        },
        'which-storage': {
          says: '¿Qué almacenamiento pierde {node}? {names}.',
          hint: 'impact {node} kind:storage storage:{first}',
        },
      },
    },
  },
  phrases: {
    en: [
      '(what happens if|what if|if) {node} (|fails|dies|crashes|goes down)',
      ['what if {node} (shuts down|stops|is off)', 'kind:shutdown'],
      ['(can I|is it safe to) shut down {node}', 'kind:shutdown'],
      ['(what if I|can I) reboot {node}', 'kind:reboot'],
      '(can we survive losing|impact of losing|can we lose) {node}',
    ],
    es: ['qué pasa si se cae {node}', ['qué pasa si apago {node}', 'kind:shutdown']],
  },
  examples: [
    { say: 'impact pve1', answers: true },
    { say: 'impact pve1 kind:migrate', answers: true },
    { say: 'impact Storage', answers: true },
    { say: 'impact pve1 kind:storage storage:Storage', answers: true },
    { say: 'impact pve1 kind:storage', refuses: 'which-storage' },
    { say: 'impact pve9', refuses: 'no-such-subject' },
  ],
  async plan({ args, proxmox, cluster, services, asker, signal }) {
    const reader = { words: services.words[asker.language], language: asker.language }
    const [{ nodes }, storages] = await Promise.all([proxmox.resources({ signal }), proxmox.storageConfig({ signal })])

    const given = args.what.trim().toLowerCase()
    const node = nodes.find(({ name }) => name.toLowerCase() === given)
    const storage = storages.find((row) => row.storage.toLowerCase() === given)?.storage
    if (storage !== undefined && !node) {
      const look = await readSite(proxmox, () => true, signal)
      return answer(storageImpactCard(storage, undefined, look, reader.words))
    }

    if (!node) {
      const names = [...nodes.map(({ name }) => name), ...storages.map((row) => row.storage)]
      const similar = closestMatches(args.what, names)
      const listed = similar.length > 0 ? similar : names
      const values = { cluster, given: args.what, names: listed.join(', '), first: listed[0] ?? '' }
      throw new Refused('no-such-subject', values)
    }

    const { name } = node
    if (hasLeftCluster(node)) throw new Refused('already-offline', { node: name })
    if (args.kind === 'storage') {
      const lost = chooseLostStorage(args.storage, storages, name, cluster)
      const look = await readSite(proxmox, (guest) => guest.node === name, signal)
      return answer(storageImpactCard(lost, name, look, reader.words))
    }

    const { site: look, ...stop } = await readNodeStop(proxmox, { node: name, kind: args.kind }, signal)
    const ip = look.status.members.find((member) => member.name === name)?.ip
    const ownParts = ip === undefined ? [] : await services.doctor.ownServicesAt([ip])
    const facts = { look, ownParts, isHaDisarmed: disarmedState(look.ha) !== undefined }
    return answer(nodeImpactCard(stop, facts, reader))
  },
})

/** @throws Refused `which-storage`, and as `findStorage` */
function chooseLostStorage(
  given: string | undefined,
  storages: StorageConfig[],
  node: string,
  cluster: string,
): string {
  if (given !== undefined) return findStorage(storages, given, cluster).storage

  const shared = storages.filter((row) => row.shared && (row.nodes?.includes(node) ?? true))
  const names = shared.map(({ storage }) => storage)
  throw new Refused('which-storage', { node, names: names.join(', '), first: names[0] ?? '' })
}
