/** The texts and examples of `learn compare`. */
import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Compare Proxmox VE, oVirt and OpenStack with your own weights, from 0 to 5',
    act: 'Compare platforms',
    aliases: ['weigh', 'weights'],
    args: {
      scalability: 'Scalability',
      storage: 'Shared storage',
      ha: 'High availability',
      resources: 'Use of resources',
      installation: 'Easy installation',
      support: 'Support',
    },
    strings: {
      winner: '{names} wins with {points} points',
      tie: 'Tie with {points} points: {names}',
      method:
        'Each score, from 1 to 3, is multiplied by its weight. A weight that you leave out is 1. The scores are from a 2023 thesis at the Universidad del Azuay.',
      criterion: 'Criterion:weight',
      total: 'Weighted total',
    },
    errors: {
      'no-weights': { says: 'At least one weight must be above 0.', hint: 'learn compare installation:5' },
    },
  },
  es: {
    summary: 'Comparar Proxmox VE, oVirt y OpenStack con tus propios pesos, de 0 a 5',
    act: 'Comparar plataformas',
    aliases: ['comparar', 'pesos'],
    args: {
      scalability: 'Escalabilidad',
      storage: 'Almacenamiento compartido',
      ha: 'Alta disponibilidad',
      resources: 'Uso de recursos',
      installation: 'Instalación fácil',
      support: 'Soporte',
    },
    strings: {
      winner: 'Gana {names} con {points} puntos',
      tie: 'Empate con {points} puntos: {names}',
      method:
        'Cada puntaje, de 1 a 3, se multiplica por su peso. El peso que no indicas vale 1. Los puntajes son de una tesis de 2023 de la Universidad del Azuay.',
      criterion: 'Criterio:peso',
      total: 'Total ponderado',
    },
    errors: {
      'no-weights': { says: 'Al menos un peso debe ser mayor que 0.', hint: 'aprender comparar installation:5' },
    },
  },
})

export const examples: Example[] = [{ input: 'learn compare installation:5 scalability:0', answers: true }]
