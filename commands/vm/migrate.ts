/**
 * The `vm migrate` command, which migrates a guest to another node. A running VM migrates live, while a running
 * container is stopped and started again.
 *
 * We first look for everything that ties the guest to its node, such as a local disk, a passed-through device or a
 * bridge that is missing on the target. All obstacles are reported together, each with its remedy.
 *
 * A guest under HA must be moved by HA, so we delegate it to `ha migrate`. workers/guests/guest-migrate.ts migrates any
 * other guest. In this file, a "closed" node is one that shouldn't receive guests because it is drained, in maintenance
 * mode or not ready for HA.
 */

import { z } from 'zod'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { chooseStorage } from '../../src/cluster/guests/create/choose-storage.ts'
import {
  type ClosedNodes,
  findClosedNodes,
  openFirst,
  warnOfClosedNode,
} from '../../src/cluster/guests/create/closed-nodes.ts'
import { placeGuest, readCurrentWork } from '../../src/cluster/guests/create/placement.ts'
import { withoutZfsCaches } from '../../src/cluster/guests/free-memory.ts'
import { listMigratedVolumes, withEraseGuard } from '../../src/cluster/guests/guards/erase-guard.ts'
import { type GuestFacts, guestTitle } from '../../src/cluster/guests/guest.ts'
import { planGuestJob, readUnlockedGuest } from '../../src/cluster/guests/guest-command.ts'
import { toGuestId } from '../../src/cluster/guests/guest-job.ts'
import { refuseWithoutQuorum } from '../../src/cluster/guests/ha-state.ts'
import { readPlacementAhead } from '../../src/cluster/guests/prediction.ts'
import { modelGuest } from '../../src/cluster/ha/cluster-model.ts'
import { planDrain } from '../../src/cluster/ha/drain/drain.ts'
import { haMoveErrors } from '../../src/cluster/ha/ha-move-command.ts'
import { warnOfMemoryShortage } from '../../src/cluster/ha/memory-shortage.ts'
import {
  findObstacles,
  formatMigrationCommand,
  localDisksOf,
  type MigrationFacts,
  readMigrationFacts,
} from '../../src/cluster/ha/migration.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { createErrorFactory, refuseAll, UserError } from '../../src/core/errors.ts'
import { isUp } from '../../src/core/evidence/node-liveness.ts'
import { findNode } from '../../src/core/guests/find.ts'
import { createTranslate, defineTexts } from '../../src/core/language.ts'
import { optionalField } from '../../src/core/message.ts'
import type { GuestPlacement } from '../../src/core/order.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg, MiB } from '../../src/core/values/args.ts'
import guestMigrate from '../../workers/guests/guest-migrate.ts'
import haMigrate from '../ha/migrate.ts'

const text = defineTexts({
  en: {
    summary: 'Migrate to another node',
    act: 'Migrate [a guest]',
    args: {
      guest: 'Name or VMID',
      node: 'Default: by free memory and affinity',
      local: 'Copy local disks too',
      storage: 'Target storage for local disks',
    },
    strings: {
      title: 'Migrate {guest} to {node}',
      running: 'Migrating {guest} to {node}',
      click: 'Click "Migrate" at the top right and choose {node}',
      there: '{guest} is on {node} already',
      mode: 'Mode',
      live: 'live',
      offline: 'offline',
      restart: 'restart: containers cannot migrate live',
      copied: 'Local disks copied',
    },
    errors: {
      ...haMoveErrors.en,
      'migrate-local-disk': {
        says: 'Disk {key} is on the local storage {storage}: it has to be copied, which takes longer.',
        hint: 'vm migrate {vmid} {node} local:true',
        button: 'Migrate with its disks',
      },
      'migrate-cdrom': {
        says: 'The disc in {key} is on {storage}, which {node} cannot read.',
        hint: 'vm cdrom {vmid} eject drive:{key}',
        button: 'Eject',
      },
      'migrate-storage': {
        says: 'Disk {key} is on {storage}, which {node} does not have.',
        hint: 'vm disk move {vmid} {key}',
        button: 'Move the disk',
      },
      'migrate-storage-lost': {
        says: '{key} is on {storage}, which {node} cannot use now.',
        hint: 'storage show {storage}',
      },
      'migrate-disk-lost': {
        says: 'The VM cannot migrate live: its own node has lost {storage}, which holds {key}.',
        hint: 'storage show {storage}',
      },
      'migrate-host-file': {
        says: '{key} is {storage}, a file or device of its node.',
        hint: 'vm disk detach {vmid} {key}   # or, if every node has it, set shared=1 on it as root@pam',
      },
      'migrate-passthrough': {
        says: '{key} is a device of its node.',
        hint: 'vm device remove {vmid} {key}',
        button: 'Remove the device',
      },
      'migrate-snapshots': {
        says: 'Disk {key} on the local storage {storage} has snapshots, which cannot be copied.',
        hint: 'vm snapshots {vmid}',
        button: 'Show snapshots',
      },
      'migrate-cpu': {
        says: 'The VM uses all features of its present CPU, and {node} lacks some. It can migrate there only while stopped.',
        hint: 'vm shutdown {vmid}',
        button: 'Shut down',
      },
      'migrate-bridge': {
        says: '{key} uses the bridge {storage}, which is missing on {node}.',
        hint: 'node network {node}',
      },
      'migrate-mapping': {
        says: '{key} uses the mapping {storage}, which has no entry for {node}.',
        hint: 'vm device remove {vmid} {key}   # or add {node} under "Resource Mappings" in Proxmox',
      },
      'migrate-mapped-live': {
        says: 'With the mapped device {key}, the VM can migrate only while stopped.',
        hint: 'vm shutdown {vmid}',
        button: 'Shut down',
      },
      'migrate-unknown': {
        says: 'Whether the guest can run on {node} is unknown: the details of {key} cannot be read.',
        hint: 'vm show {vmid}   # to see a mapping, the read token needs Mapping.Audit',
      },
      'migrate-late': {
        says: 'Whether the guest can run on {node} is unknown: Proxmox did not answer in time about {key}.',
        hint: 'vm migrate {vmid} {node}',
      },
      'storage-under-ha': {
        says: 'HA migrates this guest, and HA cannot change its storage.',
        hint: 'vm disk move {vmid} storage:{storage}',
      },
      'no-other-node': { says: 'No other node is online.', hint: 'node list' },
    },
  },
  es: {
    summary: 'Migrar a otro nodo',
    act: 'Migrar [un guest]',
    args: {
      guest: 'Nombre o VMID',
      node: 'Por defecto: según memoria libre y afinidad',
      local: 'Copiar también los discos locales',
      storage: 'Destino de los discos locales',
    },
    strings: {
      title: 'Migrar {guest} a {node}',
      running: 'Migrando {guest} a {node}',
      click: 'Clic en «Migrate», arriba a la derecha, y elige {node}',
      there: '{guest} ya está en {node}',
      mode: 'Modo',
      live: 'en vivo',
      offline: 'fuera de línea',
      restart: 'con reinicio: los contenedores no migran en vivo',
      copied: 'Discos locales que se copian',
    },
    errors: {
      ...haMoveErrors.es,
      'migrate-local-disk': {
        says: 'El disco {key} está en el almacenamiento local {storage}: hay que copiarlo, y eso tarda más.',
        hint: 'vm migrate {vmid} {node} local:true',
        button: 'Migrar con sus discos',
      },
      'migrate-cdrom': {
        says: 'La imagen de {key} está en {storage}, que {node} no puede leer.',
        hint: 'vm cdrom {vmid} eject drive:{key}',
        button: 'Expulsar',
      },
      'migrate-storage': {
        says: 'El disco {key} está en {storage}, que {node} no tiene.',
        hint: 'vm disk move {vmid} {key}',
        button: 'Mover el disco',
      },
      'migrate-storage-lost': '{key} está en {storage}, que {node} no puede usar ahora.',
      'migrate-disk-lost': 'La VM no puede migrar en caliente: su propio nodo perdió {storage}, donde está {key}.',
      'migrate-host-file': {
        says: '{key} es {storage}, un archivo o dispositivo de su nodo.',
        hint: 'vm disk detach {vmid} {key}   # o, si todos los nodos lo tienen, ponle shared=1 como root@pam',
      },
      'migrate-passthrough': {
        says: '{key} es un dispositivo de su nodo.',
        hint: 'vm device remove {vmid} {key}',
        button: 'Quitar el dispositivo',
      },
      'migrate-snapshots': {
        says: 'El disco {key} en el almacenamiento local {storage} tiene snapshots, que no se pueden copiar.',
        hint: 'vm snapshots {vmid}',
        button: 'Ver snapshots',
      },
      'migrate-cpu': {
        says: 'La VM usa todas las funciones de su CPU actual, y a {node} le faltan algunas. Solo puede migrar ahí detenida.',
        hint: 'vm shutdown {vmid}',
        button: 'Apagar',
      },
      'migrate-bridge': '{key} usa el bridge {storage}, que falta en {node}.',
      'migrate-mapping': {
        says: '{key} usa el mapeo {storage}, que no incluye a {node}.',
        hint: 'vm device remove {vmid} {key}   # o agrega {node} en «Resource Mappings» de Proxmox',
      },
      'migrate-mapped-live': {
        says: 'Con el dispositivo mapeado {key}, la VM solo puede migrar detenida.',
        hint: 'vm shutdown {vmid}',
        button: 'Apagar',
      },
      'migrate-unknown': {
        says: 'No se sabe si el guest puede funcionar en {node}: no se pueden leer los detalles de {key}.',
        hint: 'vm show {vmid}   # para ver un mapeo, el token de lectura necesita Mapping.Audit',
      },
      'migrate-late': 'No se sabe si el guest puede funcionar en {node}: Proxmox no respondió a tiempo sobre {key}.',
      'storage-under-ha': 'HA migra este guest, y HA no puede cambiar su almacenamiento.',
      'no-other-node': 'No hay otro nodo en línea.',
    },
  },
})

const migrationError = createErrorFactory(text.en.errors)

export default defineCommand({
  also: ['ct'],
  aliases: { es: ['migrar'] },
  role: 'operator',
  risk: 'changes',
  subjects: { uses: ['guests-on:{node}'] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({
    guest: arg.guest(),
    node: arg.node().optional(),
    local: arg.boolean().prefault('false'),
    storage: arg.storage('images', 'rootdir').optional(),
  }),
  positionals: ['guest', 'node'],
  text,
  phrases: {
    en: [
      '(migrate|put|switch|fail over) {guest} to {node}',
      'move {guest} (|off|to another node)',
      'move {guest} back to {node}',
      'move a vm (|to another node)',
      '{guest} to {node}',
    ],
    es: ['(migrar|pasar|regresar) {guest} a {node}'],
  },
  examples: [
    { input: 'vm migrate db1', plans: 'guest-migrate' },
    { input: 'vm migrate web1 pve2 local:true', plans: 'guest-migrate' },
    { input: 'vm migrate ha1 pve2', plans: 'ha-move' },
    { input: 'vm migrate web1 pve2', refuses: 'migrate-local-disk' },
    { input: 'vm migrate web1 pve1', answers: true },
  ],
  async plan(context) {
    const { args, proxmox, cluster, translate, strings, services, caller, signal, userError } = context
    // Start fetching the data that `readMigrationFacts` needs below.
    readPlacementAhead(proxmox, signal)
    const facts = await readUnlockedGuest(context, args.guest)
    const { guest, state, sid, nodes } = facts
    const { vmid, kind } = guest
    const migrationFacts = await readMigrationFacts(proxmox, (candidate) => candidate.vmid === vmid, signal)
    refuseWithoutQuorum(migrationFacts.snapshot.ha, cluster)

    const drained = (await services.drains.list(cluster)).map((drain) => drain.node)
    const closed = findClosedNodes(migrationFacts.snapshot.ha, drained)
    // Count the memory of ZFS's cache as free.
    const candidates = withoutZfsCaches(nodes, migrationFacts.snapshot.zfsCaches)
    const running = state.status !== 'stopped'
    const isMovedByHa = migrationFacts.model.managed.some(
      (managed) => managed.sid === sid && managed.wanted !== 'ignored',
    )

    // Choose the target node, taking into account what other jobs are doing.
    const choice: GuestPlacement = {
      name: guest.name,
      memoryBytes: running ? parseConfig(facts.config).memoryMiB * MiB : 0,
      nodes:
        args.node === undefined
          ? listTargets(migrationFacts, facts, closed)
          : [findNode(nodes, args.node, cluster).name],
      // Keep the best-ranked node for an HA guest, because HA would move it away again from a node that its rules rank
      // lower.
      prefers: isMovedByHa ? 'usual' : 'emptiest',
    }
    const placement = placeGuest(choice, { nodes: candidates, guests: facts.guests }, await readCurrentWork(context))
    const target = findNode(candidates, placement.nodes[0]!, cluster)
    const node = target.name
    if (node === guest.node)
      return answer({ title: translate('there', { guest: guestTitle(guest), node }), state: 'ok' })

    const mode = chooseMode(facts)
    const storage =
      args.storage && chooseStorage(facts.storages, node, { kind, storage: args.storage, disk: { bytes: 0 } }).storage

    // Proxmox copies local disks without being asked, except in a live migration.
    const copy = { isAllowed: args.local || storage !== undefined || mode !== 'live', storage }
    const model = { ...modelGuest(guest, migrationFacts.snapshot), running }
    const obstacles = findObstacles(migrationFacts, model, node, copy)
    // Put local disks last. The error message gets the button of the first obstacle, and copying disks only helps once
    // the others are solved.
    obstacles.sort((a, b) => Number(a.why === 'local-disk') - Number(b.why === 'local-disk'))
    // Throw one error for all obstacles. Templates can be migrated, so `findObstacles` never returns `template` and we
    // have no text for it.
    refuseAll(
      obstacles.flatMap(({ why, ...values }) => {
        if (why === 'template') return []
        // If the obstacle is only unknown because Proxmox didn't respond in time, suggest trying again.
        const isLate =
          why === 'unknown' &&
          model.startBlockers.some((blocker) => blocker.isLate && blocker.values.key === values.key)
        if (isLate) return userError('migrate-late', { ...values, vmid, node }).withCode('migrate-unknown')
        return userError(`migrate-${why}`, { ...values, vmid, node })
      }),
    )

    if (isMovedByHa) {
      if (storage !== undefined) throw userError('storage-under-ha', { vmid, storage })
      const { strings } = haMigrate.text[caller.language]
      const haPlan = await haMigrate.plan({
        ...context,
        args: { guest: String(vmid), node },
        translate: createTranslate(strings),
      })
      return haPlan.kind === 'run' ? { ...haPlan, defaults: { node }, placement } : haPlan
    }

    // Plan an ordinary migration. It needs a confirmation if it restarts the guest or has any warning.
    const localDisks = localDisksOf(migrationFacts.snapshot, vmid).map(({ key }) => key)
    const migration = { target: node, running, localDisks: args.local || localDisks.length > 0, storage }

    const warnings = warnOfMemoryShortage(
      { ...migrationFacts.model, guests: [model] },
      [{ sid, target: node }],
      strings,
    )
    warnings.push(...warnOfClosedNode(node, closed, strings))

    const migrationPlan = planGuestJob(context, facts, guestMigrate.job({ ...toGuestId(guest), ...migration }), {
      values: { node },
      fields: [
        { name: strings.labels.node, value: `${guest.node} → ${node}` },
        { name: translate('mode'), value: translate(mode) },
        ...optionalField(
          translate('copied'),
          localDisks.map((key) => (storage ? `${key} → ${storage}` : key)).join(', '),
        ),
      ],
      warnings,
      risk: mode === 'restart' || warnings.length > 0 ? 'endangers' : undefined,
      shell: formatMigrationCommand(guest, migration),
    })
    const plan = await withEraseGuard(context, facts, listMigratedVolumes(facts, facts.config), migrationPlan)
    return plan.kind === 'run' ? { ...plan, defaults: { node }, placement } : plan
  },
})

/** Returns the migration mode. Proxmox can't migrate a container live, so it stops it and starts it on the target. */
function chooseMode({ guest, state }: GuestFacts): 'offline' | 'live' | 'restart' {
  if (state.status === 'stopped') return 'offline'
  return guest.kind === 'qemu' ? 'live' : 'restart'
}

/** How many target nodes to consider. Each one costs a simulated drain of the whole node. */
const maxTargets = 4

/**
 * Returns the nodes that `node drain` would choose for this guest, best first. If none can accept it, returns some
 * other online node, so that we can report the obstacles for that node.
 */
function listTargets(migrationFacts: MigrationFacts, { guest, sid, nodes }: GuestFacts, closed: ClosedNodes): string[] {
  const targets: string[] = []
  while (targets.length < maxTargets) {
    const avoid = [...closed.keys(), ...targets]
    const [move] = planDrain(migrationFacts, guest.node, { copies: true, only: sid, avoid }).moves
    if (!move || avoid.includes(move.target)) break
    targets.push(move.target)
  }
  if (targets.length > 0) return targets

  const others = nodes.filter((member) => member.name !== guest.node && isUp(member))
  const target = openFirst(others, closed)[0]?.name

  if (target === undefined) throw migrationError('no-other-node')
  if (closed.get(target) === 'maintenance') throw new UserError('ha-in-maintenance', { node: target })
  if (closed.get(target) === 'not-ready') throw new UserError('ha-node-not-ready', { node: target })
  return [target]
}
