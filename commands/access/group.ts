/** Defines the name and help text of the `access` command group, which manages Proxmox's permissions and realms. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { es: ['acceso'] },
  text: {
    en: { summary: 'Permissions and realms on Proxmox' },
    es: { summary: 'Permisos y dominios de autenticación en Proxmox' },
  },
})
