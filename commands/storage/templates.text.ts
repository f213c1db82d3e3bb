/** The texts, phrases and examples of `storage templates`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List the container templates that Proxmox offers for download',
    act: 'List container templates',
    aliases: [],
    args: { search: 'Text in the name', node: 'Node that reads the list' },
    strings: {
      title: 'Container templates: {count}',
      template: 'Template',
      about: 'Description',
      here: 'Downloaded to',
      text: 'To download one: storage download {first}',
      none: 'No template contains "{search}".',
      more: 'Showing {shown} of {count}. To see fewer, search for a name.',
      partly: 'Some storages cannot be read now, so some downloaded templates may be missing here.',
    },
  },
  es: {
    summary: 'Listar las plantillas de contenedor que Proxmox ofrece para descargar',
    act: 'Ver plantillas de CT',
    aliases: ['plantillas'],
    args: { search: 'Texto en el nombre', node: 'Nodo que lee la lista' },
    strings: {
      title: 'Plantillas de contenedor: {count}',
      template: 'Plantilla',
      about: 'Descripción',
      here: 'Descargada en',
      text: 'Para descargar una: storage download {first}',
      none: 'Ninguna plantilla contiene «{search}».',
      more: 'Se muestran {shown} de {count}. Para ver menos, busca un nombre.',
      partly: 'Algunos almacenamientos no se pueden leer ahora, así que aquí pueden faltar plantillas descargadas.',
    },
  },
})

export const phrases: Phrases = {
  en: ['(container templates|pveam|pveam available)'],
  es: ['plantillas de contenedor'],
}

export const examples: Example[] = [
  { input: 'storage templates', answers: true },
  { input: 'storage templates debian node:pve1', answers: true },
  { input: 'storage templates node:pve9', refuses: 'unknown-node' },
]
