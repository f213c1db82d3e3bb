/** The texts, phrases and examples of `job log`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show the Proxmox task log of a job',
    act: "Show the job's log",
    aliases: [],
    args: { job: 'Job id. Default: the newest job', lines: 'Number of lines' },
  },
  es: {
    summary: 'Mostrar el registro de las tareas de Proxmox de un trabajo',
    act: 'Ver registro del trabajo',
    aliases: ['registro'],
    args: { job: 'Id del trabajo. Por defecto: el más reciente', lines: 'Número de líneas' },
  },
})

export const phrases: Phrases = {
  en: ['job (log|output)', 'log {job}'],
  es: ['registro del trabajo'],
}

export const examples: Example[] = [{ input: 'job log j-4f2a9c', refuses: 'unknown-job' }]
