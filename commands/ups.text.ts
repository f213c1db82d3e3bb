/** The texts, phrases and examples of `ups`. */

import type { Example, Phrases } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Whether the UPS is on mains power or on battery, and how long the battery lasts',
    act: 'Show the UPS',
    aliases: [],
    args: {},
    strings: {
      none: 'Quorum knows no UPS for this cluster',
      noneText:
        'A UPS is a battery that keeps servers running during a power cut. Quorum reads it through NUT (Network UPS Tools). Add this to the cluster in quorum.yaml and restart Quorum: `ups: { address: HOST, name: ups }`',
      status: 'Cluster status',
      unknown: 'The state of the UPS is unknown',
      unknownText: '{says} That does not mean that the power has failed. {hint}',
      unknownInOutage: '{says} The last reading was on {when}: {source} {battery} {hint}',
      rule: 'In a power cut',
      ruleOn:
        'With {runtimeLeft} of battery left, or when the UPS reports it as low, Quorum counts down {countdown} and shuts the cluster down. A guest that still runs after {forceAfter} is stopped by force. Quorum starts the cluster again once the power has been back for {stableFor} and the battery has recovered.',
      ruleOff:
        'Quorum tells the channel, and shuts nothing down by itself. To change that, add this to the UPS in quorum.yaml: `shutdown: { runtimeLeft: 10m }`',
      ruleBlind: 'While the UPS cannot be read, Quorum begins no shutdown.',
      ruleGoesOn: 'Silence does not hold the shutdown: a UPS that stays silent now counts as about to run out.',
      lastShutdown: 'Last shutdown of the cluster',
      measured: '{duration} with {count} guests, on {when}',
      notMeasured: 'none has been measured yet',
      shutDown: 'Shut down the cluster',
    },
  },
  es: {
    summary: 'Si el UPS funciona con la red eléctrica o con batería, y cuánto dura la batería',
    act: 'Ver el UPS',
    aliases: ['sai'],
    args: {},
    strings: {
      none: 'Quorum no conoce ningún UPS para este clúster',
      noneText:
        'Un UPS es una batería que mantiene encendidos los servidores durante un corte de energía. Quorum lo lee con NUT (Network UPS Tools). Agrega esto al clúster en quorum.yaml y reinicia Quorum: `ups: { address: HOST, name: ups }`',
      status: 'Estado del clúster',
      unknown: 'Se desconoce el estado del UPS',
      unknownText: '{says} Eso no significa que se haya ido la luz. {hint}',
      unknownInOutage: '{says} La última lectura fue el {when}: {source} {battery} {hint}',
      rule: 'En un corte de energía',
      ruleOn:
        'Con {runtimeLeft} de batería restante, o cuando el UPS avisa que está baja, Quorum hace una cuenta regresiva de {countdown} y apaga el clúster. Un guest que siga en ejecución después de {forceAfter} se detiene a la fuerza. Quorum inicia otra vez el clúster cuando la energía lleva {stableFor} de vuelta y la batería se ha recuperado.',
      ruleOff:
        'Quorum avisa en el canal y no apaga nada por su cuenta. Para cambiarlo, agrega esto al UPS en quorum.yaml: `shutdown: { runtimeLeft: 10m }`',
      ruleBlind: 'Mientras no pueda leer el UPS, Quorum no inicia ningún apagado.',
      ruleGoesOn: 'El silencio no detiene el apagado: si el UPS sigue sin responder, se considera a punto de agotarse.',
      lastShutdown: 'Último apagado del clúster',
      measured: '{duration} con {count} guests, el {when}',
      notMeasured: 'aún no se ha medido ninguno',
      shutDown: 'Apagar el clúster',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(is the mains power on|is the power back|do we have mains power|did the mains fail)',
    '(how much battery is left|how long does the battery last|are we on battery)',
    '(ups status|ups battery|ups runtime|upsc)',
  ],
  es: [
    '(hay luz|volvió la luz|hay energía eléctrica)',
    '(cuánta batería queda|cuánto dura la batería|estamos con batería)',
    '(estado del ups|batería del ups|autonomía del ups|estado del sai)',
  ],
}

export const examples: Example[] = [{ input: 'ups', answers: true }]
