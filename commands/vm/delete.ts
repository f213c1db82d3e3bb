/**
 * The `vm delete` command, which deletes a stopped guest and its disks. We reject a template if linked clones still
 * need its disks.
 *
 * Proxmox only deletes the volumes that the guest owns. Other guests' volumes and paths on the node are kept, so we
 * list them separately. workers/guests/guest-delete.ts refuses to proceed if the guest is running, or if its
 * configuration has changed since the confirmation.
 */

import { z } from 'zod'
import type { Drive, VolumeDrive } from '../../src/cluster/guests/config/drives.ts'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { readOwnership } from '../../src/cluster/guests/disks/disk-facts.ts'
import { describeDrive } from '../../src/cluster/guests/disks/disks.ts'
import { readLinkedClones } from '../../src/cluster/guests/disks/linked-clones.ts'
import { listOwnVolumes, listVolumes, withEraseGuard } from '../../src/cluster/guests/guards/erase-guard.ts'
import {
  type GuestFacts,
  getConfirmedState,
  guestTitle,
  readGuest,
  refuseLocked,
} from '../../src/cluster/guests/guest.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { createErrorFactory } from '../../src/core/errors.ts'
import { defineTexts } from '../../src/core/language.ts'
import { optionalField } from '../../src/core/message.ts'
import { requestEach } from '../../src/core/parallel.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import type { Proxmox } from '../../src/proxmox/port.ts'
import guestDelete from '../../workers/guests/guest-delete.ts'

const text = defineTexts({
  en: {
    summary: 'Delete a VM or container and its disks',
    act: 'Delete [a guest]',
    args: { guest: 'Name or VMID' },
    strings: {
      title: 'Delete {guest} and its disks',
      running: 'Deleting {guest}',
      disks: 'Disks to delete',
      noDisks: 'none',
      kept: 'Not deleted, the data stays',
      ownerUnknown: 'Deleted if this guest owns them',
      forGood: 'This cannot be undone. Backups are kept.',
      settings: 'It is also removed from backup jobs, replication and firewall settings.',
      clonesUnknown: 'Storage {storage} cannot be read: linked clones on it may still need this template.',
      clickSelect: 'Select {vmid} ({name}) under node {node} in the tree on the left',
      clickMore: 'Click "More" at the top right, then "Remove"',
      clickConfirm: 'Type {vmid}, tick "Purge from job configurations", and confirm',
    },
    errors: {
      'is-running': { says: '{name} is running.', hint: 'vm stop {called}' },
      'is-protected': { says: '{name} is protected from deletion.', hint: 'vm set {vmid} protection:false' },
      'under-ha': { says: '{name} is managed by HA (state: {state}).', hint: 'ha remove {vmid}' },
      'has-clones': {
        says: 'Linked clones use this template and would lose their disks: {clones}.',
        hint: 'vm show {first}',
      },
    },
  },
  es: {
    summary: 'Eliminar una VM o un contenedor con sus discos',
    act: 'Eliminar [un guest]',
    args: { guest: 'Nombre o VMID' },
    strings: {
      title: 'Eliminar {guest} con sus discos',
      running: 'Eliminando {guest}',
      disks: 'Discos que se eliminan',
      noDisks: 'ninguno',
      kept: 'No se eliminan, los datos se conservan',
      ownerUnknown: 'Se eliminan si pertenecen a este guest',
      forGood: 'No se puede deshacer. Los respaldos se conservan.',
      settings: 'También se quita de los trabajos de respaldo, de la replicación y del firewall.',
      clonesUnknown:
        'No se puede leer el almacenamiento {storage}: puede tener clones enlazados que necesitan esta plantilla.',
      clickSelect: 'Selecciona {vmid} ({name}) bajo el nodo {node} en el árbol de la izquierda',
      clickMore: 'Clic en «More», arriba a la derecha, luego en «Remove»',
      clickConfirm: 'Escribe {vmid}, marca «Purge from job configurations» y confirma',
    },
    errors: {
      'is-running': '{name} está en ejecución.',
      'is-protected': '{name} tiene protección contra eliminación.',
      'under-ha': 'HA administra {name} (estado: {state}).',
      'has-clones': 'Hay clones enlazados que usan esta plantilla y perderían sus discos: {clones}.',
    },
  },
})

const deletionError = createErrorFactory(text.en.errors)

export default defineCommand({
  also: ['ct'],
  aliases: { es: ['eliminar', 'borrar'] },
  role: 'operator',
  risk: 'destroys',
  // In a pasted block of commands, a guest that is already gone counts as deleted.
  absentErrors: ['unknown-guest'],
  pools: ['guest'],
  permissions: [readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({ guest: arg.guest() }),
  positionals: ['guest'],
  text,
  phrases: {
    en: ['delete {guest}', 'delete a vm'],
    es: ['eliminar {guest}'],
  },
  examples: [
    { input: 'vm delete db1', plans: 'guest-delete' },
    { input: 'vm delete web1', refuses: 'is-running' },
  ],
  async plan(context) {
    const { args, proxmox, cluster, translate, strings, services, signal, userError } = context
    const { labels } = strings
    // Start the request that the guard needs below, so that it runs while we look up the guest.
    proxmox.memo?.readAhead(proxmox.permissions({ signal }))
    const facts = await readGuest(proxmox, args.guest, cluster, signal)
    const { guest, state, config, tool, called } = facts
    const { name, vmid, node, kind } = guest

    if (state.haManaged) throw userError('under-ha', { name, vmid, state: guest.haState ?? state.status })
    if (state.status !== 'stopped') throw userError('is-running', { name, called })
    const { isProtected, hostPaths } = parseConfig(config)
    if (isProtected) throw userError('is-protected', { name, vmid, tool })
    refuseLocked(facts)
    const unreadStorages = guest.template ? await refuseIfLinkedClones(services.volumes(cluster), facts, signal) : []

    // Sort the volumes into `own` (deleted), `foreign` (kept) and `unknown`.
    const volumes = listVolumes(config)
    const ownerships = await requestEach(volumes, (volume) => readOwnership(context, guest, volume))
    const selectVolumes = (ownership: (typeof ownerships)[number]): VolumeDrive[] =>
      volumes.filter((_, i) => ownerships[i] === ownership)

    const plan = planJob(guestDelete.job({ vmid, kind, name, digest: config.digest }), {
      title: translate('title', { guest: guestTitle(guest) }),
      running: translate('running', { guest: guestTitle(guest) }),
      node,
      fields: [
        { name: labels.node, value: node },
        { name: translate('disks'), value: listDrives(selectVolumes('own')) || translate('noDisks') },
        ...optionalField(translate('ownerUnknown'), listDrives(selectVolumes('unknown'))),
        ...optionalField(translate('kept'), listDrives([...selectVolumes('foreign'), ...hostPaths])),
      ],
      warnings: [
        translate('forGood'),
        translate('settings'),
        ...unreadStorages.map((storage) => translate('clonesUnknown', { storage })),
      ],
      explain: {
        shell: [`${tool} destroy ${vmid} --purge 1   # ${node}`],
        clicks: [
          translate('clickSelect', { vmid, name, node }),
          translate('clickMore'),
          translate('clickConfirm', { vmid }),
        ],
      },
      state: getConfirmedState(facts),
      // Any edit to the configuration stops a scheduled deletion, because even a new note or snapshot may be a reason
      // to keep the guest.
      essentials: { ...getConfirmedState(facts), digest: null, settings: { ...config, digest: null }, vmid },
    })
    return withEraseGuard(context, facts, listOwnVolumes(guest, config), plan)
  },
})

const listDrives = (drives: readonly Drive[]): string => drives.map(describeDrive).join('\n')

/**
 * Throws if linked clones depend on this template.
 * @returns the storages that we couldn't read
 */
async function refuseIfLinkedClones(
  proxmox: Pick<Proxmox, 'storageContents'>,
  { guest, config }: GuestFacts,
  signal: AbortSignal,
): Promise<string[]> {
  const { vmids, unreadStorages } = await readLinkedClones(proxmox, guest, parseConfig(config).disks, signal)
  const [first] = vmids
  if (first === undefined) return unreadStorages
  throw deletionError('has-clones', { clones: vmids.join(', '), first })
}
