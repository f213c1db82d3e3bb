/** The texts, phrases and examples of `cluster create`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Create a cluster on a host that is in none',
    act: 'Create a cluster',
    aliases: [],
    args: {
      name: 'Up to 15 letters, digits and hyphens; it cannot be changed later',
      first: 'First node. Default: the host that Quorum is connected to',
      link0: "Address for the first corosync link. Default: the host's own address",
      link1: 'Address for a second link, if possible on another network',
    },
    strings: {
      title: 'Create cluster {name} on {first}',
      links: 'Links',
      own: "the host's own address",
      restarts: 'The Proxmox services on {first} restart: it does not answer for some seconds. Guests keep running.',
      one: 'Only one corosync link: if its network fails, the nodes lose contact. To add a second one: {link}:ADDRESS',
      forever: 'The name cannot be changed later.',
      password: "After you confirm, you enter root's password of {first} outside the chat. Quorum does not keep it.",
      clickMenu: 'Datacenter → Cluster → "Create Cluster"',
      clickFill: 'Cluster Name: {name}; choose the address of each link, then "Create"',
    },
    errors: {
      'long-name': {
        says: 'A cluster name has up to {most} characters; "{name}" has {length}.',
        hint: 'cluster create {shorter} first:{first}',
      },
      'other-first': {
        says: 'Quorum is connected to {here}, not to {first}, so it could not see the new cluster.',
        hint: 'cluster create {name} first:{here}',
      },
    },
  },
  es: {
    summary: 'Crear un clúster en un equipo que no está en ninguno',
    act: 'Crear un clúster',
    aliases: ['crear'],
    args: {
      name: 'Hasta 15 letras, cifras y guiones; después no se puede cambiar',
      first: 'Primer nodo. Por defecto: el equipo al que está conectado Quorum',
      link0: 'Dirección para el primer enlace de corosync. Por defecto: la del equipo',
      link1: 'Dirección para un segundo enlace, si es posible en otra red',
    },
    strings: {
      title: 'Crear el clúster {name} en {first}',
      links: 'Enlaces',
      own: 'la dirección del equipo',
      restarts:
        'Los servicios de Proxmox en {first} se reinician: no responde durante unos segundos. Los guests siguen en ejecución.',
      one: 'Un solo enlace de corosync: si su red falla, los nodos pierden contacto. Para agregar otro: {link}:ADDRESS',
      forever: 'El nombre no se puede cambiar después.',
      password:
        'Después de confirmar, ingresas la contraseña de root de {first} fuera del chat. Quorum no la conserva.',
      clickMenu: 'Datacenter → Cluster → «Create Cluster»',
      clickFill: 'Cluster Name: {name}; elige la dirección de cada enlace y luego «Create»',
    },
    errors: {
      'long-name': 'El nombre de un clúster tiene hasta {most} caracteres; «{name}» tiene {length}.',
      'other-first': 'Quorum está conectado a {here} y no a {first}, así que no podría ver el clúster nuevo.',
    },
  },
})

export const phrases: Phrases = {
  en: ['(create|make|set up|new|start a new) cluster', 'pvecm create'],
  es: ['crear un clúster'],
}

export const examples: Example[] = [
  { input: 'cluster create pvecluster first:pve1', refuses: 'own-cluster' },
  { input: 'cluster create name-that-is-too-long first:pve1', refuses: 'long-name' },
]
