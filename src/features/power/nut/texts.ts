/** Formats the status, warnings and errors of a UPS. Shared by all messages that mention it, so that they agree. */
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import { formatDuration } from '../../../core/time.ts'
import type { UpsFault, UpsStatus, UpsWarning } from '../power.ts'

const en = {
  sources: {
    mains: 'The UPS is on mains power.',
    battery: 'The UPS is on battery.',
    calibration: 'The UPS is testing its battery on purpose.',
  },
  forcedShutdown: 'NUT has announced a forced shutdown (FSD): the UPS may cut the power at any moment.',
  battery: {
    both: 'The battery is at {percent} % and lasts about {runtime}.',
    runtime: 'The battery lasts about {runtime}.',
    charge: 'The battery is at {percent} %; the UPS does not say how long it lasts.',
    neither: 'The UPS does not say how long its battery lasts.',
    low: 'The UPS reports it as low.',
  },
  warnings: {
    'replace-battery': 'The battery is worn out (RB) and may last far less than the UPS says. Replace it.',
    bypass: 'The UPS is in bypass (BYPASS), so its battery protects nothing. Switch it back to normal operation.',
    overload: 'The UPS is overloaded (OVER) and may switch off in a power cut. Take some load off it.',
    'output-off':
      'The UPS reports that its output is off (OFF). For some seconds, that is a self-test; otherwise check that it feeds this cluster.',
    discharging:
      'The battery is discharging (DISCHRG) although the UPS measures mains power. Unless it is testing itself, check its input.',
    'forced-flag':
      "NUT's flag for a forced shutdown (FSD) is set, and Quorum begins no shutdown for it. If it was set just now, the UPS may still cut the power. Otherwise it is left over: restart upsd to clear it.",
    alarm: 'The UPS has an alarm: `{detail}`. Look at its display.',
    unfamiliar: 'The UPS reports `{detail}`, which Quorum does not know. Look it up in the manual of its NUT driver.',
  },
  faults: {
    unreachable: {
      says: 'The NUT server of the UPS does not answer.',
      hint: 'Check that upsd runs, and that LISTEN in its upsd.conf has the address that quorum.yaml names.',
    },
    stale: {
      says: 'NUT has no fresh data from the UPS.',
      hint: 'Check the cable between the UPS and the NUT server.',
    },
    'no-driver': {
      says: "NUT's driver for the UPS does not run.",
      hint: 'Check the cable of the UPS, and start the driver on the NUT server.',
    },
    'unknown-ups': {
      says: 'The NUT server has no UPS with the name that quorum.yaml gives.',
      hint: 'Set ups.name to the name that stands in brackets in its ups.conf.',
    },
    denied: {
      says: 'The NUT server does not let Quorum read the UPS.',
      hint: "Allow the address of Quorum's machine on the NUT server.",
    },
    'switched-off': {
      says: 'The UPS reports that its output is off.',
      hint: 'Switch it on, and check that it is the UPS that feeds this cluster.',
    },
    unreadable: {
      says: 'The reply of the UPS does not tell whether it is on mains power or on battery.',
      hint: 'Check that ups.address is a NUT server, and look at ups.status with upsc.',
    },
  },
} as const

const texts = defineTexts({
  en,
  es: {
    sources: {
      mains: 'El UPS recibe energía de la red eléctrica.',
      battery: 'El UPS funciona con batería.',
      calibration: 'El UPS está probando su batería a propósito.',
    },
    forcedShutdown: 'NUT anunció un apagado forzado (FSD): el UPS puede cortar la energía en cualquier momento.',
    battery: {
      both: 'La batería está al {percent} % y dura cerca de {runtime}.',
      runtime: 'La batería dura cerca de {runtime}.',
      charge: 'La batería está al {percent} %; el UPS no dice cuánto dura.',
      neither: 'El UPS no dice cuánto dura su batería.',
      low: 'El UPS avisa que está baja.',
    },
    warnings: {
      'replace-battery': 'La batería está gastada (RB) y puede durar mucho menos de lo que dice el UPS. Cámbiala.',
      bypass: 'El UPS está en bypass (BYPASS), así que su batería no protege nada. Regrésalo al modo normal.',
      overload: 'El UPS está sobrecargado (OVER) y puede apagarse en un corte de energía. Quítale carga.',
      'output-off':
        'El UPS informa que su salida está apagada (OFF). Por unos segundos, es una autoprueba; si no, revisa que alimente este clúster.',
      discharging:
        'La batería se descarga (DISCHRG) aunque el UPS mide energía de la red. Si no es una autoprueba, revisa su entrada.',
      'forced-flag':
        'La marca de apagado forzado de NUT (FSD) está puesta, y Quorum no inicia un apagado por ella. Si se acaba de poner, el UPS aún puede cortar la energía. Si no, quedó de antes: reinicia upsd para quitarla.',
      alarm: 'El UPS tiene una alarma: `{detail}`. Mira su pantalla.',
      unfamiliar: 'El UPS informa `{detail}`, que Quorum no conoce. Búscalo en el manual de su controlador de NUT.',
    },
    faults: {
      unreachable: {
        says: 'El servidor NUT del UPS no responde.',
        hint: 'Revisa que upsd esté en marcha y que LISTEN en su upsd.conf tenga la dirección que indica quorum.yaml.',
      },
      stale: {
        says: 'NUT no tiene datos recientes del UPS.',
        hint: 'Revisa el cable entre el UPS y el servidor NUT.',
      },
      'no-driver': {
        says: 'El controlador de NUT para el UPS no está en marcha.',
        hint: 'Revisa el cable del UPS e inicia el controlador en el servidor NUT.',
      },
      'unknown-ups': {
        says: 'El servidor NUT no tiene un UPS con el nombre que indica quorum.yaml.',
        hint: 'Escribe en ups.name el nombre que está entre corchetes en su ups.conf.',
      },
      denied: {
        says: 'El servidor NUT no permite que Quorum lea el UPS.',
        hint: 'Permite la dirección de la máquina de Quorum en el servidor NUT.',
      },
      'switched-off': {
        says: 'El UPS informa que su salida está apagada.',
        hint: 'Enciéndelo y revisa que sea el UPS que alimenta este clúster.',
      },
      unreadable: {
        says: 'La respuesta del UPS no dice si funciona con la red eléctrica o con batería.',
        hint: 'Revisa que ups.address sea un servidor NUT y mira ups.status con upsc.',
      },
    },
  },
})

/** Describes the power source, such as "The UPS is on battery." */
export function describeUpsSource({ source, isForcedShutdown }: UpsStatus, language: Language): string {
  return isForcedShutdown ? texts[language].forcedShutdown : texts[language].sources[source]
}

/** Describes the battery, such as "The battery is at 80 % and lasts about 12 min." */
export function describeBattery(status: UpsStatus, language: Language): string {
  const { battery } = texts[language]
  const measures = describeMeasures(status, language)

  // We set `isBatteryLow` ourselves for a forced shutdown, so don't claim that the UPS reported it.
  const isReportedLow = status.isBatteryLow && !status.isForcedShutdown
  return isReportedLow ? `${measures} ${battery.low}` : measures
}

function describeMeasures({ chargePercent: percent, runtimeSeconds }: UpsStatus, language: Language): string {
  const { battery } = texts[language]
  if (runtimeSeconds === undefined)
    return percent === undefined ? battery.neither : interpolate(battery.charge, { percent })

  const runtime = formatDuration(runtimeSeconds)
  return percent === undefined
    ? interpolate(battery.runtime, { runtime })
    : interpolate(battery.both, { percent, runtime })
}

/** Describes a warning and what to do about it. */
export function describeUpsWarning(warning: UpsWarning, language: Language): string {
  const { warnings } = texts[language]
  if (warning.detail === undefined) return interpolate(warnings[warning.kind])
  return interpolate(warnings[warning.kind], { detail: warning.detail })
}

/** Returns why the UPS couldn't be read (`says`), and what to check (`hint`). */
export const describeUpsFault = (fault: UpsFault, language: Language): { says: string; hint: string } =>
  texts[language].faults[fault]
