/** Defines the name and help text of the `task` command group. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { es: ['tarea'] },
  text: {
    en: { summary: 'Proxmox tasks of all users: list, log' },
    es: { summary: 'Tareas de Proxmox, sin importar quién las inició: listar, registro' },
  },
})
