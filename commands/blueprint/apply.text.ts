/** The texts, phrases and examples of `blueprint apply`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Apply a blueprint: make all changes that are missing on this cluster',
    act: 'Apply a blueprint',
    aliases: [],
    args: { file: 'Name of the blueprint, such as azuay', until: 'Last section to apply' },
    strings: {
      title: 'Apply blueprint {file}: {count} steps',
      nothing: 'Blueprint {file}: nothing to do',
      click: '{step}: in the web interface',
      wipes: 'Proxmox will overwrite the first sector of the LUN {lun}. Data on it will be lost.',
    },
    errors: {
      'blueprint-cannot': { says: '{step}: {reason}. Nothing was changed.', hint: 'blueprint plan {file}' },
    },
  },
  es: {
    summary: 'Aplicar un plano: hacer todos los cambios que faltan en este clúster',
    act: 'Aplicar un plano',
    aliases: ['aplicar'],
    args: { file: 'Nombre del plano, por ejemplo azuay', until: 'Última sección que se aplica' },
    strings: {
      title: 'Aplicar el plano {file}: {count} pasos',
      nothing: 'Plano {file}: nada que hacer',
      click: '{step}: en la interfaz web',
      wipes: 'Proxmox sobrescribirá el primer sector de la LUN {lun}. Se perderán los datos que contenga.',
    },
    errors: {
      'blueprint-cannot': '{step}: {reason}. No se cambió nada.',
    },
  },
})

export const phrases: Phrases = {
  en: ['apply a blueprint'],
  es: ['aplicar un plano'],
}

export const examples: Example[] = [
  { input: 'blueprint apply lab', plans: 'blueprint-apply' },
  { input: 'blueprint apply lab until:storage', answers: true },
  { input: 'blueprint apply nowhere', refuses: 'blueprint-unknown' },
]
