/** Defines the name and help text of the `incident` command group. */
import { defineGroup } from '../../src/core/command.ts'

export default defineGroup({
  aliases: { es: ['incidente'] },
  text: {
    en: { summary: 'Incidents: list, show, acknowledge, resolve' },
    es: { summary: 'Incidentes: listar, ver, reconocer, resolver' },
  },
})
