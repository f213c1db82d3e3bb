/**
 * The setup steps that lead from bare Proxmox hosts to a passed drill (a node failure caused on purpose to test HA).
 * `find-step.ts` chooses one of them, and `offer-step.ts` shows it as a button in the chat.
 */
import type { Language } from '../../../core/language.ts'
import type { Guest, StorageConfig } from '../../../proxmox/port.ts'

/** What a guest needs in order to survive the failure of its node. Each requirement builds on the ones before it. */
export const requirements = ['cluster', 'votes', 'storage', 'image', 'vm', 'ha', 'drill'] as const
export type Requirement = (typeof requirements)[number]

export interface NextCommand {
  /** The requirement that this command helps to meet. */
  supplies: Requirement
  /** The command's name, such as `storage add`. */
  path: string
  /** Prefilled arguments. If a required one is missing, the button opens a form that asks for it. */
  values?: Record<string, string>
  label: Record<Language, string>
}

/** Proxmox's storage content types for the disks of VMs and of containers. */
const diskContents = ['images', 'rootdir']

export const steps = {
  createCluster: (): NextCommand => ({
    supplies: 'cluster',
    path: 'cluster create',
    label: { en: 'Create a cluster', es: 'Crear un clúster' },
  }),
  joinHost: (): NextCommand => ({
    supplies: 'votes',
    path: 'cluster join',
    label: { en: 'Join another host', es: 'Unir otro equipo' },
  }),
  joinListedHost: (host: string): NextCommand => ({
    supplies: 'votes',
    path: 'cluster join',
    values: { host },
    label: { en: `Join ${host}`, es: `Unir ${host}` },
  }),
  addStorage: (nas?: { server: string; export: string }): NextCommand => ({
    supplies: 'storage',
    path: 'storage add',
    values: { type: 'nfs', ...nas, content: [...diskContents, 'iso'].join() },
    label: { en: 'Add shared storage', es: 'Agregar almacenamiento compartido' },
  }),
  allowDisks: ({ storage, content }: StorageConfig): NextCommand => ({
    supplies: 'storage',
    path: 'storage update',
    // Add the disk types to what the storage already holds. `none` is Proxmox's placeholder for an empty list.
    values: { storage, content: [...new Set([...content, ...diskContents])].filter((type) => type !== 'none').join() },
    label: { en: `Allow disks on ${storage}`, es: `Permitir discos en ${storage}` },
  }),
  chooseLun: (storage: string): NextCommand => ({
    supplies: 'storage',
    path: 'storage contents',
    values: { storage },
    label: { en: `Show the LUNs of ${storage}`, es: `Ver las LUN de ${storage}` },
  }),
  downloadImage: (): NextCommand => ({
    supplies: 'image',
    path: 'storage download',
    label: { en: 'Download an ISO image', es: 'Descargar una imagen ISO' },
  }),
  createVm: (values: Record<string, string>): NextCommand => ({
    supplies: 'vm',
    path: 'vm create',
    values,
    label: { en: 'Create a VM', es: 'Crear una VM' },
  }),
  moveDisk: ({ vmid, name }: Guest, disk: string, storage: string): NextCommand => ({
    supplies: 'ha',
    path: 'vm disk move',
    values: { guest: String(vmid), disk, storage },
    label: { en: `Move the disk of ${name} to ${storage}`, es: `Mover el disco de ${name} a ${storage}` },
  }),
  ejectDisc: ({ vmid, name }: Guest, drive: string): NextCommand => ({
    supplies: 'ha',
    path: 'vm cdrom',
    values: { guest: String(vmid), disc: 'eject', drive },
    label: { en: `Once installed, eject the ISO of ${name}`, es: `Tras instalar, expulsar la ISO de ${name}` },
  }),
  addToHa: ({ vmid, name, status }: Guest): NextCommand => ({
    supplies: 'ha',
    path: 'ha add',
    values: { guest: String(vmid) },
    label:
      status === 'running'
        ? { en: `Add ${name} to HA`, es: `Agregar ${name} a HA` }
        : { en: `Start ${name} with HA`, es: `Iniciar ${name} con HA` },
  }),
  runDrill: (node: string, stayingDown: readonly Guest[]): NextCommand => ({
    supplies: 'drill',
    path: 'drill run',
    values: stayingDown.length === 0 ? { node } : { node, accept: stayingDown.map(({ name }) => name).join() },
    label: { en: `Run a drill on ${node}`, es: `Hacer un simulacro en ${node}` },
  }),
}
