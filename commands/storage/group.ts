/** Defines the name and help text of the `storage` command group. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { es: ['almacenamiento'] },
  text: {
    en: { summary: 'Storages: disks, ISO images, templates, backups' },
    es: { summary: 'Almacenamientos: discos, imágenes ISO, plantillas, respaldos' },
  },
})
