/** The texts, phrases and examples of `ha status`. */
import type { Example, Phrases } from '../../src/core/command.ts'

export const phrases: Phrases = {
  en: [
    'ha (|ok|health|running|vms|resources|master|services)',
    'which vms are (in ha|protected)',
    '(fencing|watchdog|failover) (|status)',
  ],
  es: ['alta disponibilidad', 'qué máquinas tienen ha'],
}

export const examples: Example[] = [{ input: 'ha status', answers: true }]
