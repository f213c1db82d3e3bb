/** The texts, phrases and examples of `ct create`. */
import { guestsEn, guestsEs } from '../../src/cluster/guests/texts.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Create a container',
    act: 'Create a container',
    aliases: [],
    args: {
      name: 'Name',
      template: 'Template, such as debian-13; the newest that matches',
      node: 'Default: the node with the most free memory',
      storage: 'For its disk. Default: a shared one, if possible with snapshots',
      cores: 'CPU cores',
      memory: 'Memory',
      disk: 'Disk size',
      ...guestsEn.newGuestArgs,
      ...guestsEn.nicArgs,
      privileged: 'Privileged; needs the role admin',
    },
    strings: {
      title: 'Create container {name} on {node}',
      running: 'Creating container {name} on {node}',
      clickCreate: 'Click "Create CT" at the top right',
      clickGeneral: 'General: node {node}, hostname {name}, and a password or an SSH key',
      clickPrivileged: 'General: untick "Unprivileged container"',
      clickTemplate: 'Template: {template}; Disks: storage {storage}, {diskGiB} GiB',
      clickResources: 'CPU: {cores} cores; Memory: {memoryMiB} MiB; Network: bridge {bridge}, IPv4 {ip}',
      unprivileged: 'Unprivileged',
      privileged: 'Root in a privileged container can become root on the node.',
    },
  },
  es: {
    summary: 'Crear un contenedor',
    act: 'Crear un contenedor',
    aliases: ['crear'],
    args: {
      name: 'Nombre',
      template: 'Plantilla, como debian-13; la más reciente que coincida',
      node: 'Por defecto: el nodo con más memoria libre',
      storage: 'Para su disco. Por defecto: uno compartido, si es posible con snapshots',
      cores: 'Núcleos de CPU',
      memory: 'Memoria',
      disk: 'Tamaño del disco',
      ...guestsEs.newGuestArgs,
      ...guestsEs.nicArgs,
      privileged: 'Privilegiado; necesita el rol admin',
    },
    strings: {
      title: 'Crear el contenedor {name} en {node}',
      running: 'Creando el contenedor {name} en {node}',
      clickCreate: 'Clic en «Create CT», arriba a la derecha',
      clickGeneral: 'General: nodo {node}, hostname {name}, y una contraseña o una clave SSH',
      clickPrivileged: 'General: desmarca «Unprivileged container»',
      clickTemplate: 'Template: {template}; Disks: almacenamiento {storage}, {diskGiB} GiB',
      clickResources: 'CPU: {cores} núcleos; Memory: {memoryMiB} MiB; Network: bridge {bridge}, IPv4 {ip}',
      unprivileged: 'Sin privilegios',
      privileged: 'El root de un contenedor privilegiado puede llegar a ser root en el nodo.',
    },
  },
})

export const phrases: Phrases = {
  en: ['(create|make a|make a new|new|add a|set up a|i need a|i need a new|start a new) container', 'docker run'],
  es: ['(crear|nuevo|necesito un) contenedor'],
}

export const examples: Example[] = [
  { input: 'ct create proxy1', plans: 'guest-provision' },
  { input: 'ct create wiki ubuntu-24.04 memory:1G ip:10.0.0.8/24 gateway:10.0.0.1 for:3d', plans: 'guest-provision' },
  { input: 'ct create proxy1 windows', refuses: 'unknown-template' },
  { input: 'ct create', asks: true },
]
