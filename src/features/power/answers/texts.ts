/**
 * The texts that `power-lead.ts` adds to replies such as `status` during a power cut, or when the UPS has a problem.
 */
import { defineTexts } from '../../../core/language.ts'

const en = {
  titles: {
    runtime: 'Power failure: {cluster} runs on battery, about {runtime} left',
    battery: 'Power failure: {cluster} runs on battery, time left unknown',
    silentOnBattery: 'Power failure: {cluster} was on battery, and its UPS no longer answers',
    ordered: 'The UPS of {cluster} has an order to shut down (FSD)',
    silent: 'Cluster {cluster}: the state of its UPS is unknown',
    warning: 'Cluster {cluster}: its UPS needs attention',
  },
  deadline: 'Quorum shuts the cluster down in {left} ({time}), unless you abort it.',
  due: 'Quorum may shut the cluster down at any moment, unless you abort it.',
  abort: 'Abort',
  lastAnswer: 'Last reading, on {time}:',
  // What happens next, by the stage of the outage. A running countdown uses `deadline` or `due` instead.
  stages: {
    'no-rule': 'Quorum shuts nothing down by itself. Before the battery ends: `cluster shutdown`',
    watching: 'If the battery runs low, Quorum counts down and shuts the cluster down.',
    aborted: 'The shutdown was aborted. Before the battery ends: `cluster shutdown`',
    'shutting-down': 'The cluster is shutting down.',
    'person-shuts-down': 'The cluster is shutting down.',
    'shutdown-retry': 'The last attempt to shut down failed.',
    'shutdown-failed': 'The shutdown failed. Before the battery ends: `cluster shutdown`',
  },
  field: 'UPS of {cluster}',
  blind: 'Quorum would not notice a power cut. See `ups`',
  lowOnMains: 'The battery is low, and would not last in a power cut.',
} as const

export const leadTexts = defineTexts({
  en,
  es: {
    titles: {
      runtime: 'Corte de energía: {cluster} funciona con batería, queda cerca de {runtime}',
      battery: 'Corte de energía: {cluster} funciona con batería, no se sabe por cuánto tiempo',
      silentOnBattery: 'Corte de energía: {cluster} estaba con batería y su UPS ya no responde',
      ordered: 'El UPS de {cluster} tiene una orden de apagado (FSD)',
      silent: 'Clúster {cluster}: se desconoce el estado de su UPS',
      warning: 'Clúster {cluster}: su UPS necesita atención',
    },
    deadline: 'Quorum apaga el clúster en {left} ({time}), salvo que lo abortes.',
    due: 'Quorum puede apagar el clúster en cualquier momento, salvo que lo abortes.',
    abort: 'Abortar',
    lastAnswer: 'Última lectura, del {time}:',
    stages: {
      'no-rule': 'Quorum no apaga nada por su cuenta. Antes de que se agote la batería: `cluster shutdown`',
      watching: 'Si queda poca batería, Quorum hace una cuenta regresiva y apaga el clúster.',
      aborted: 'El apagado se abortó. Antes de que se agote la batería: `cluster shutdown`',
      'shutting-down': 'El clúster se está apagando.',
      'person-shuts-down': 'El clúster se está apagando.',
      'shutdown-retry': 'El último intento de apagado falló.',
      'shutdown-failed': 'El apagado falló. Antes de que se agote la batería: `cluster shutdown`',
    },
    field: 'UPS de {cluster}',
    blind: 'Quorum no notaría un corte de energía. Consulta `ups`',
    lowOnMains: 'La batería está baja y no alcanzaría en un corte de energía.',
  },
})
