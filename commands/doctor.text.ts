/** The texts, phrases and examples of `doctor`. */

import type { Example, Phrases } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Check the installation: configuration, Redis, chat, Proxmox endpoints and permissions',
    act: 'Check the installation',
    aliases: [],
    args: { show: 'all: one line per command; summary: commands without problems in one line' },
    strings: {
      pass: 'All checks passed',
      unknown: 'No problems found, {unknown} checks without a result',
      warn: '{warn} warnings, {unknown} checks without a result',
      fail: '{fail} problems, {warn} warnings, {unknown} checks without a result',
      check: 'Check',
      found: 'Result',
      commands: '{count} commands',
      allowed: 'the tokens have their privileges',
      next: 'Next step: {what}',
      more: 'More',
      moreText: '{count} more next steps. To see all, in a shell: quorum doctor --all',
    },
  },
  es: {
    summary: 'Revisar la instalación: configuración, Redis, chat, endpoints de Proxmox y permisos',
    act: 'Revisar la instalación',
    aliases: ['diagnóstico'],
    args: { show: 'all: una línea por comando; summary: los comandos sin problemas en una línea' },
    strings: {
      pass: 'Todas las comprobaciones pasaron',
      unknown: 'No se encontraron problemas, {unknown} comprobaciones sin resultado',
      warn: '{warn} advertencias, {unknown} comprobaciones sin resultado',
      fail: '{fail} problemas, {warn} advertencias, {unknown} comprobaciones sin resultado',
      check: 'Comprobación',
      found: 'Resultado',
      commands: '{count} comandos',
      allowed: 'los tokens tienen sus privilegios',
      next: 'Siguiente paso: {what}',
      more: 'Más',
      moreText: '{count} pasos más. Para ver todos, en una consola: quorum doctor --all',
    },
  },
})

export const phrases: Phrases = {
  en: ['(diagnose|diagnostics|selftest)', 'check (the installation|your setup|the tokens)'],
  es: ['diagnosticar'],
}

export const examples: Example[] = [
  { input: 'doctor', answers: true },
  { input: 'doctor show:all', answers: true },
]
