/** The texts, phrases and examples of `ceph setup`. */
import { cephSetupEn, cephSetupEs } from '../../src/cluster/ceph/setup/texts.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Set up Ceph with a pool and its storage, or add new disks to it',
    act: 'Set up Ceph',
    aliases: [],
    args: {
      name: 'Name of the pool and its storage. Default: the existing one, or ceph',
      ...cephSetupEn.args,
      wipe: 'yes: the data on the named disks may be lost',
      release: 'Release of Ceph: squid or tentacle. Default: the installed one, or the one that Proxmox recommends',
    },
    strings: {
      title: 'Set up Ceph storage {storage}',
      running: 'Setting up Ceph storage {storage}',
      complete: 'Ceph storage {storage} is already set up, and there is no disk to add',
      packages: 'Packages',
      monitors: 'New monitors',
      disks: 'Disks for new OSDs',
      overwrites: 'Ceph overwrites the listed disks.',
      wipes: 'All data on these disks will be lost:\n{disks}',
      clickInstall: 'Each node → Ceph → "Install Ceph"; the first one asks for the network',
      clickDaemons: 'Node → Ceph → Monitor → "Create", for monitors and managers',
      clickOsds: 'Each node → Ceph → OSD → "Create: OSD"',
      clickPool: 'Node → Ceph → Pools → "Create", with "Add as Storage"',
    },
  },
  es: {
    summary: 'Instalar Ceph con un pool y su almacenamiento, o agregarle discos nuevos',
    act: 'Configurar Ceph',
    aliases: ['instalar', 'configurar'],
    args: {
      name: 'Nombre del pool y de su almacenamiento. Por defecto: el que existe, o ceph',
      ...cephSetupEs.args,
      wipe: 'yes: se pueden perder los datos de los discos nombrados',
      release: 'Versión de Ceph: squid o tentacle. Por defecto: la instalada, o la que recomienda Proxmox',
    },
    strings: {
      title: 'Instalar el almacenamiento Ceph {storage}',
      running: 'Instalando el almacenamiento Ceph {storage}',
      complete: 'El almacenamiento Ceph {storage} ya está instalado y no hay discos que agregar',
      packages: 'Paquetes',
      monitors: 'Monitores nuevos',
      disks: 'Discos para los OSD nuevos',
      overwrites: 'Ceph sobrescribe los discos de la lista.',
      wipes: 'Se perderán todos los datos de estos discos:\n{disks}',
      clickInstall: 'Cada nodo → Ceph → «Install Ceph»; el primero pregunta por la red',
      clickDaemons: 'Nodo → Ceph → Monitor → «Create», para monitores y managers',
      clickOsds: 'Cada nodo → Ceph → OSD → «Create: OSD»',
      clickPool: 'Nodo → Ceph → Pools → «Create», con «Add as Storage»',
    },
  },
})

export const phrases: Phrases = {
  en: ['(set up|create|enable|add) ceph', '(add|create) an osd', 'add a disk to ceph'],
  es: ['instalar ceph'],
}

export const examples: Example[] = [
  { input: 'ceph setup', plans: 'ceph-setup' },
  { input: 'ceph setup vms nodes:pve1,pve2', refuses: 'ceph-few-nodes' },
  { input: 'ceph setup release:jewel', refuses: 'ceph-no-release' },
  { input: 'ceph setup disks:sda', refuses: 'ceph-disk-in-use' },
]
