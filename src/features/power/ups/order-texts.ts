/**
 * Alternative texts for a shutdown that someone requested through NUT (Network UPS Tools) while mains power was fine,
 * by setting its forced shutdown flag (FSD). Such a shutdown goes through the same stages as a power cut, so these
 * texts replace the ones that would say that the power has failed.
 */
import { defineTexts, type Language } from '../../../core/language.ts'
import type { Outage } from './outage.ts'
import { upsTexts } from './texts.ts'

const en = {
  titles: {
    battery: 'NUT has ordered a shutdown of {cluster}',
    counting: 'Ordered by NUT: {cluster} is about to shut down',
    silent: 'NUT has ordered a shutdown of {cluster}, and no longer answers',
    shuttingDown: 'Ordered by NUT: {cluster} is shutting down',
    down: 'Ordered by NUT: {cluster} was told to shut down',
    shutdownFailed: 'Ordered by NUT: the shutdown of {cluster} has failed',
    mains: "NUT's order to shut down {cluster} no longer applies",
    mainsSilent: 'NUT had ordered a shutdown of {cluster}, and no longer answers',
    starting: "{cluster} is starting after NUT's order",
    started: "{cluster} was started after NUT's order",
    notStarted: "{cluster} has not fully started after NUT's order",
    interrupted: 'NUT ordered a shutdown while {cluster} was starting',
  },
  stages: {
    counting:
      "Somebody has set NUT's forced shutdown (FSD) on mains power. Unless somebody aborts, Quorum begins to shut down all guests and nodes: {time}.",
    aborted: '{who} aborted the shutdown.',
    'shutdown-failed': 'Quorum has tried {tries} times and gives up. Shut the nodes down by hand.',
  },
  fields: { failed: 'Ordered', returned: 'Order ended' },
  notices: {
    countdown: 'NUT orders a shutdown of {cluster}: Quorum has begun the countdown',
    'mains-lost-again': 'NUT ordered a shutdown of {cluster} at {time}',
    'shutdown-failed': '{cluster} could not be shut down as NUT ordered',
    'start-failed': '{cluster} has not fully started',
  },
  shutdown: { plan: "Shut down {cluster} on NUT's order", reason: "Somebody has set NUT's forced shutdown (FSD)." },
  start: { plan: "Start {cluster} after NUT's order", reason: "NUT's order no longer applies." },
} as const

const orderTexts = defineTexts({
  en,
  es: {
    titles: {
      battery: 'NUT ordenó apagar {cluster}',
      counting: 'Orden de NUT: {cluster} está por apagarse',
      silent: 'NUT ordenó apagar {cluster} y ya no responde',
      shuttingDown: 'Orden de NUT: {cluster} se está apagando',
      down: 'Orden de NUT: se mandó apagar {cluster}',
      shutdownFailed: 'Orden de NUT: falló el apagado de {cluster}',
      mains: 'La orden de NUT de apagar {cluster} ya no se aplica',
      mainsSilent: 'NUT había ordenado apagar {cluster} y ya no responde',
      starting: '{cluster} está iniciando tras la orden de NUT',
      started: 'Se inició {cluster} tras la orden de NUT',
      notStarted: '{cluster} no inició por completo tras la orden de NUT',
      interrupted: 'NUT ordenó un apagado mientras {cluster} iniciaba',
    },
    stages: {
      counting:
        'Alguien activó el apagado forzado de NUT (FSD) con energía de la red. Si nadie aborta, Quorum empieza a apagar todos los guests y nodos: {time}.',
      aborted: '{who} abortó el apagado.',
      'shutdown-failed': 'Quorum lo intentó {tries} veces y no insiste más. Apaga los nodos a mano.',
    },
    fields: { failed: 'Orden', returned: 'Fin de la orden' },
    notices: {
      countdown: 'NUT ordena apagar {cluster}: Quorum comenzó la cuenta regresiva',
      'mains-lost-again': 'NUT ordenó apagar {cluster} a las {time}',
      'shutdown-failed': 'No se pudo apagar {cluster} como ordenó NUT',
      'start-failed': '{cluster} no inició por completo',
    },
    shutdown: { plan: 'Apagar {cluster} por orden de NUT', reason: 'Alguien activó el apagado forzado de NUT (FSD).' },
    start: { plan: 'Iniciar {cluster} tras la orden de NUT', reason: 'La orden de NUT ya no se aplica.' },
  },
})

/** Returns the usual texts for a power cut, with the overrides above applied if NUT requested the shutdown. */
export function chooseOutageTexts({ isOrderedOnMains }: Outage, language: Language): (typeof upsTexts)['es'] {
  const usual = upsTexts[language]
  if (!isOrderedOnMains) return usual

  const { titles, stages, fields, notices, shutdown, start } = orderTexts[language]
  const { jobs } = usual
  return {
    ...usual,
    titles: { ...usual.titles, ...titles },
    stages: { ...usual.stages, ...stages },
    fields: { ...usual.fields, ...fields },
    notices: { ...usual.notices, ...notices },
    jobs: { ...jobs, shutdown: { ...jobs.shutdown, ...shutdown }, start: { ...jobs.start, ...start } },
  }
}
