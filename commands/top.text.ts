/** The texts and examples of `top`. */

import type { Example } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Who uses CPU, memory, disk and network now, and why a guest or node is slow',
    act: 'Show the load',
    args: {
      guest: 'VM, container or node. Default: the whole cluster',
      period: 'Show a graph of the guest over this period',
    },
    errors: {
      'period-needs-guest': {
        says: 'A graph of a period is drawn for one VM or container. Name one.',
        hint: 'top GUEST period:{period}',
      },
    },
  },
  es: {
    summary: 'Quién usa CPU, memoria, disco y red ahora, y por qué un guest o un nodo está lento',
    act: 'Ver la carga',
    args: {
      guest: 'VM, contenedor o nodo. Por defecto: todo el clúster',
      period: 'Mostrar un gráfico del guest en este período',
    },
    errors: {
      'period-needs-guest': 'El gráfico de un período es de una VM o un contenedor. Indica cuál.',
    },
  },
})

export const examples: Example[] = [
  { input: 'top', answers: true },
  { input: 'top web1', answers: true },
  { input: 'top pve1', answers: true },
  { input: 'top web1 period:week', answers: true },
  { input: 'top pve1 period:week', refuses: 'period-needs-guest' },
  { input: 'top wbe1', refuses: 'unknown-guest-near' },
]
