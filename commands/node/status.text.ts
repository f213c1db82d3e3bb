/** The texts, phrases and examples of `node status`. */
import type { Example, Phrases } from '../../src/core/command.ts'

export const phrases: Phrases = {
  en: [
    '{node}',
    '{node} (up|ok|health|load|memory|cpu|free memory|version|uptime|ip|temperature|disks)',
    'how long has {node} been up',
  ],
  es: ['cómo está {node}', 'cuánta memoria tiene {node}'],
}

export const examples: Example[] = [
  { input: 'node status pve1', answers: true },
  { input: 'node status', answers: true },
  { input: 'node status pve9', refuses: 'unknown-node' },
]
