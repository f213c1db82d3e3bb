/** The texts, phrases and examples of `vm clone`. */
import { detourTexts } from '../../src/cluster/guests/create/clone-refusals.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Clone a template, a VM or a container',
    act: 'Clone [a guest]',
    aliases: [],
    args: {
      source: 'Name or VMID of the template or VM to clone',
      name: 'Name of the new VM',
      node: 'Node of the new VM. Default: the node of the source',
      storage: 'Storage of its disks, for full clones. Default: the storage of the source',
      full: 'true: full clone; false: linked clone. Default: linked if the storage allows it',
      vmid: 'VMID. Default: the next free one',
      pool: 'Pool of the new VM',
    },
    strings: {
      vm: 'VM',
      container: 'container',
      linkedTitle: 'Create {what} {name} on {node} as a linked clone of {source}',
      fullTitle: 'Create {what} {name} on {node} as a full clone of {source}',
      running: 'Cloning {source} as {name} on {node}',
      live: '{name} is running: the clone gets its disks as after a power loss.',
      clickSelect: 'Right-click {vmid} ({name}) under node {node} in the tree on the left, then "Clone"',
      clickTarget: 'Target node {node}, name {name}',
      clickLinked: 'Mode: Linked Clone',
      clickFull: 'Mode: Full Clone; target storage: {storage}',
      sameStorage: 'same as source',
      clickClone: 'Click "Clone"',
    },
    errors: {
      'source-is-local': {
        says: detourTexts.en.migrate,
        hint: 'vm clone {source} name:{new} node:{from} storage:{first} full:true',
      },
      'clone-to-local-storage': {
        says: detourTexts.en.moveDisk,
        hint: 'vm clone {source} name:{new} node:{node} storage:{first} full:true',
      },
    },
  },
  es: {
    summary: 'Clonar una plantilla, una VM o un contenedor',
    act: 'Clonar [un guest]',
    aliases: ['clonar'],
    args: {
      source: 'Nombre o VMID de la plantilla o VM que se clona',
      name: 'Nombre de la VM nueva',
      node: 'Nodo de la VM nueva. Por defecto: el nodo del origen',
      storage: 'Almacenamiento de sus discos, para clones completos. Por defecto: el del origen',
      full: 'true: clon completo; false: enlazado. Por defecto: enlazado si el almacenamiento lo permite',
      vmid: 'VMID. Por defecto: el siguiente libre',
      pool: 'Pool de la VM nueva',
    },
    strings: {
      vm: 'la VM',
      container: 'el contenedor',
      linkedTitle: 'Crear {what} {name} en {node} como clon enlazado de {source}',
      fullTitle: 'Crear {what} {name} en {node} como clon completo de {source}',
      running: 'Clonando {source} como {name} en {node}',
      live: '{name} está en ejecución: el clon recibe sus discos como tras un corte de energía.',
      clickSelect: 'Clic derecho en {vmid} ({name}) bajo el nodo {node} en el árbol de la izquierda, luego «Clone»',
      clickTarget: 'Target node {node}, nombre {name}',
      clickLinked: 'Mode: Linked Clone',
      clickFull: 'Mode: Full Clone; target storage: {storage}',
      sameStorage: 'el mismo del origen',
      clickClone: 'Clic en «Clone»',
    },
    errors: {
      'source-is-local': detourTexts.es.migrate,
      'clone-to-local-storage': detourTexts.es.moveDisk,
    },
  },
})

export const phrases: Phrases = {
  en: ['(|make a|create a) clone {guest}', 'clone a (vm|template)'],
  es: ['(clonar|hacer una copia de) {guest}'],
  fillers: { en: 'put, name', es: 'sacar' },
}

export const examples: Example[] = [
  { input: 'vm clone debian-12-template name:web5', plans: 'vm-clone' },
  { input: 'vm clone debian-12-template web6 full:true storage:Storage', plans: 'vm-clone' },
  { input: 'vm clone web1 name:web7', plans: 'vm-clone' },
  { input: 'vm clone web1 name:web7 full:false', refuses: 'not-a-template' },
  { input: 'vm clone debian-12-template name:web8 node:pve2', refuses: 'source-is-local' },
  { input: 'vm clone debian-12-template', asks: true },
]
