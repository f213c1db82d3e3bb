/** Requirements that several lessons have. Each returns what is missing. */
import { parseConfig } from '../../cluster/guests/config/parse.ts'
import type { Guest, GuestConfig } from '../../proxmox/port.ts'
import { type Finding, fillFinding, type LessonFacts } from './lesson.ts'
import { type LessonVm, nodeNames } from './starting-steps.ts'

const findings = {
  deleted: {
    en: '{name} no longer exists. `/pve learn reset` brings it back.',
    es: '{name} ya no existe. La recuperas con `/pve aprender reiniciar`.',
  },
  stopped: {
    en: '{name} is not running: `/pve vm start {vmid}`',
    es: '{name} no está en ejecución: `/pve vm iniciar {vmid}`',
  },
  paused: { en: '{name} is paused: `/pve vm resume {vmid}`', es: '{name} está en pausa: `/pve vm reanudar {vmid}`' },
  waitsForHa: {
    en: '{name} is not running, and HA manages it. `/pve why {vmid}` says what HA will do.',
    es: '{name} no está en ejecución y la administra HA. `/pve porqué {vmid}` dice qué hará HA.',
  },
  onOfflineNode: {
    en: '{name} is on {node}, which is offline: `/pve learn restore {node}`',
    es: '{name} está en {node}, que está fuera de línea: `/pve aprender reconectar {node}`',
  },
  offline: {
    en: 'All three nodes must be online. Missing: {nodes}. `/pve learn restore` gives back power and network.',
    es: 'Los tres nodos deben estar en línea. Falta: {nodes}. `/pve aprender reconectar` devuelve la energía y la red.',
  },
  noDisk: {
    en: '{name} has no disk. Start over with `/pve learn reset`.',
    es: '{name} no tiene disco. Empieza de nuevo con `/pve aprender reiniciar`.',
  },
  misplacedDisk: {
    en: 'Disk {disk} of {name} is still on {storage}: `/pve vm disk move {vmid} {disk} {target}`',
    es: 'El disco {disk} de {name} sigue en {storage}: `/pve vm disco mover {vmid} {disk} {target}`',
  },
}

/** Finds a VM by its name, since it may have been restored under another VMID, or else by VMID in case it was renamed. */
export function findVm({ guests }: LessonFacts, vm: LessonVm): Guest | undefined {
  const usable = guests.filter(({ template }) => !template)
  return usable.find(({ name }) => name === vm.name) ?? usable.find(({ vmid }) => vmid === vm.vmid)
}

export const reportDeleted = ({ name }: LessonVm): Finding[] => [fillFinding(findings.deleted, { name })]

export function checkRunning(facts: LessonFacts, vm: LessonVm): Finding[] {
  const guest = findVm(facts, vm)
  if (!guest) return reportDeleted(vm)
  if (guest.status === 'running') return []

  const values = { name: vm.name, vmid: guest.vmid, node: guest.node }
  if (guest.status === 'paused') return [fillFinding(findings.paused, values)]
  if (guest.haState && guest.haState !== 'stopped') return [fillFinding(findings.waitsForHa, values)]
  if (!facts.onlineNodes.includes(guest.node)) return [fillFinding(findings.onOfflineNode, values)]
  return [fillFinding(findings.stopped, values)]
}

export function checkAllOnline({ onlineNodes }: LessonFacts): Finding[] {
  const offline = nodeNames.filter((node) => !onlineNodes.includes(node))
  return offline.length === 0 ? [] : [fillFinding(findings.offline, { nodes: offline.join(', ') })]
}

/** The storages for VM disks that all three nodes have. A node's folder stays its own even if it is marked as shared. */
export function listSharedStorages({ storages }: LessonFacts): string[] {
  const usable = storages.filter(({ shared, type, content }) => shared && type !== 'dir' && content.includes('images'))
  const isOnAllNodes = (name: string): boolean =>
    nodeNames.every((node) => usable.some((entry) => entry.storage === name && entry.node === node))
  return [...new Set(usable.map(({ storage }) => storage))].filter(isOnAllNodes)
}

/** @param storages at least one */
export function checkDisksOn({ name, vmid }: Guest, config: GuestConfig, storages: readonly string[]): Finding[] {
  const { disks } = parseConfig(config)
  if (disks.length === 0) return [fillFinding(findings.noDisk, { name })]

  return disks
    .filter(({ storage }) => !storages.includes(storage))
    .map(({ key, storage }) =>
      fillFinding(findings.misplacedDisk, { name, vmid, disk: key, storage, target: storages[0] }),
    )
}

/** Of a student's several tries, the one that lacks least counts. Without any try, `ifNone` is missing. */
export const chooseBestTry = (tries: readonly Finding[][], ifNone: Finding): Finding[] =>
  tries.toSorted((a, b) => a.length - b.length)[0] ?? [ifNone]
