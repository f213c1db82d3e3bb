import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { es: ['tarea'] },
  text: {
    en: { summary: 'Tasks of Proxmox, whoever started them: list, log' },
    es: { summary: 'Tareas de Proxmox, sin importar quién las inició: listar, registro' },
  },
})
