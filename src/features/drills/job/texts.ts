/**
 * The English and Spanish texts of the job that runs a drill (a node failure caused on purpose): the labels of its
 * steps, what it asks users to do, and its errors. `{name}` is a placeholder. An error has a message (`says`) and a
 * suggested command (`hint`).
 */
import { nooutTexts } from '../../../cluster/ceph/noout.ts'
import { lossErrors } from '../../../cluster/ceph/texts.ts'
import { nodeGuardTexts } from '../../../cluster/nodes/guard/texts.ts'
import { defineTexts } from '../../../core/language.ts'

export const drillJobTexts = defineTexts({
  en: {
    title: 'Drill on {node} ({kind})',
    steps: {
      check: 'Check again',
      noout: nooutTexts.en.noout,
      expect: 'Record the prediction',
      announce: 'Announce the start',
      replicate: nodeGuardTexts.en.steps.replicate,
      guard: 'Arm the dead-man switch',
      inject: 'Inject the fault',
      release: nodeGuardTexts.en.steps.release,
      measure: 'Measure the downtime',
      restore: 'Restore the node',
      boot: 'Wait until the node has booted',
      restart: 'Start the guests without HA',
      stop: 'Shut down the guests that were off',
      verify: 'Verify that everything is as before',
      report: 'Write the report',
      redundancy: nooutTexts.en.redundancy,
    },
    done: '{title}',
    strings: {
      person: 'Please power on {node}',
      personAgain: '{node} has been off for {minutes} minutes: please power it on',
      personText: 'The drill is waiting. To stop waiting: drill done',
      'how-lab': 'The lab was asked to power it on, and it has not come back. Press its power button.',
      'how-redfish':
        'Its BMC was asked to power it on, and it has not come back. Check its console, or press its power button.',
      'how-refused': 'Quorum could not power it on, and keeps trying. Press its power button.',
      'how-webhook': 'Its power device was asked to power it on, and it has not come back. Press its power button.',
      'how-wake':
        'Another node sends it a Wake-on-LAN packet every 30 s. If it does not start, press its power button.',
      'how-person': 'Quorum cannot power it on. Press its power button.',
      startFailed: '{name} ({sid}) failed to start on {node}',
      startFailedText: '{reason}. See: why {guest}',
      unverified: 'It is unknown whether everything is as before: {reason}',
      unsettled: 'Not as before: {what}. See: status',
      neverDown: '{node} did not go down, but it still may. See: node list. If it goes down: node wake {node}',
      stillDown: '{node} has not come back. Press its power button, or: node wake {node}',
      handled: '{by} handled {node}, so the drill stopped waiting.',
      startLine: 'Then start the guest that HA does not manage: {line}',
      onbootRuns: '{name} ({sid}) was off before the drill and is running now. To shut it down: {line}',
      onbootMayRun: '{name} ({sid}) was off before the drill. It has onboot, so the boot of {node} may start it.',
      seeReport: 'The measurements are in the report: drill report {id}',
      undone: 'This could not be undone: {node} went down, and with it {guests}.',
      nodeOnline: '{node} is online.',
      giveBack: 'Please connect {node} to {storage} again',
      giveBackText: 'The lab was asked to do it, but {node} still cannot reach the storage.',
      waited: 'This could not be undone: up to {seconds} s without access to {storage}: {guests}.',
      stillCut:
        '{node} cannot reach {storage}. In the lab: POST /api/lab/storages/{storage} {"network":"up","node":"{node}"}. Then: storage show {storage}',
      storageLost: '{node} cannot reach {storage} because of this drill. See: storage show {storage}',
      storageReached: '{node} can reach {storage}.',
    },
    errors: {
      ...lossErrors.en,
      ...nodeGuardTexts.en.errors,
      'checks-failed': {
        says: 'Something has changed since the drill was planned. Nothing was done.\n{checks}',
        hint: 'drill plan {node}',
      },
      'device-test-failed': { says: 'The drill did not start. {check}', hint: 'drill plan {node}' },
      'device-failed': {
        says: 'The device that should cut off {node} returned an error. Check whether the node is still online.',
        hint: 'drill plan {node}',
      },
      'never-back': {
        says: '{node} is down because of this drill and has not come back. The report is in the thread.',
        hint: 'node wake {node}',
      },
      'still-cut': {
        says: '{node} cannot reach {storage} because of this drill, and Quorum could not connect it again. The report is in the thread.',
        hint: 'storage show {storage}',
      },
    },
  },
  es: {
    title: 'Simulacro en {node} ({kind})',
    steps: {
      check: 'Comprobar otra vez',
      noout: nooutTexts.es.noout,
      expect: 'Registrar lo previsto',
      announce: 'Anunciar el inicio',
      replicate: nodeGuardTexts.es.steps.replicate,
      guard: 'Activar el interruptor de emergencia',
      inject: 'Provocar la falla',
      release: nodeGuardTexts.es.steps.release,
      measure: 'Medir la caída',
      restore: 'Restaurar el nodo',
      boot: 'Esperar a que el nodo termine de arrancar',
      restart: 'Iniciar los guests sin HA',
      stop: 'Apagar los guests que estaban detenidos',
      verify: 'Verificar que todo está como antes',
      report: 'Escribir el informe',
      redundancy: nooutTexts.es.redundancy,
    },
    done: '{title}',
    strings: {
      person: 'Por favor enciende {node}',
      personAgain: '{node} lleva {minutes} minutos apagado: por favor enciéndelo',
      personText: 'El simulacro está esperando. Para que deje de esperar: drill done',
      'how-lab': 'Se le pidió al laboratorio encenderlo y no ha vuelto. Usa su botón de encendido.',
      'how-redfish': 'Se le pidió a su BMC encenderlo y no ha vuelto. Revisa su consola, o usa su botón de encendido.',
      'how-refused': 'Quorum no pudo encenderlo y lo sigue intentando. Usa su botón de encendido.',
      'how-webhook': 'Se le pidió a su dispositivo de energía encenderlo y no ha vuelto. Usa su botón de encendido.',
      'how-wake': 'Otro nodo le envía un paquete Wake-on-LAN cada 30 s. Si no se inicia, usa su botón de encendido.',
      'how-person': 'Quorum no puede encenderlo. Usa su botón de encendido.',
      startFailed: '{name} ({sid}) no pudo iniciar en {node}',
      startFailedText: '{reason}. Mira: why {guest}',
      unverified: 'No se sabe si todo está como antes: {reason}',
      unsettled: 'No está como antes: {what}. Mira: status',
      neverDown: '{node} no se apagó, pero todavía puede hacerlo. Mira: node list. Si se apaga: node wake {node}',
      stillDown: '{node} no ha vuelto. Usa su botón de encendido, o: node wake {node}',
      handled: '{by} se encargó de {node}, así que el simulacro dejó de esperar.',
      startLine: 'Después inicia el guest que no tiene HA: {line}',
      onbootRuns: '{name} ({sid}) no estaba en ejecución antes del simulacro y ahora sí. Para apagar el guest: {line}',
      onbootMayRun:
        '{name} ({sid}) no estaba en ejecución antes del simulacro. Tiene onboot, así que puede iniciar con {node}.',
      seeReport: 'Las mediciones están en el informe: drill report {id}',
      undone: 'Esto no se pudo deshacer: {node} se apagó, y con él {guests}.',
      nodeOnline: '{node} está en línea.',
      giveBack: 'Por favor conecta {node} otra vez con {storage}',
      giveBackText: 'Se le pidió al laboratorio, pero {node} todavía no llega al almacenamiento.',
      waited: 'Esto no se pudo deshacer: hasta {seconds} s sin acceso a {storage}: {guests}.',
      stillCut:
        '{node} no llega a {storage}. En el laboratorio: POST /api/lab/storages/{storage} {"network":"up","node":"{node}"}. Luego: storage show {storage}',
      storageLost: '{node} no llega a {storage} por este simulacro. Mira: storage show {storage}',
      storageReached: '{node} llega a {storage}.',
    },
    errors: {
      ...lossErrors.es,
      ...nodeGuardTexts.es.errors,
      'checks-failed': 'Algo cambió desde que se planeó el simulacro. No se hizo nada.\n{checks}',
      'device-test-failed': 'El simulacro no empezó. {check}',
      'device-failed': 'El dispositivo que debía cortar {node} devolvió un error. Revisa si el nodo sigue en línea.',
      'never-back': '{node} está apagado por este simulacro y no ha vuelto. El informe está en el hilo.',
      'still-cut':
        '{node} no llega a {storage} por este simulacro, y Quorum no pudo conectarlo otra vez. El informe está en el hilo.',
    },
  },
})
