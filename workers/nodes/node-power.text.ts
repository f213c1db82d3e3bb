/** The texts of the `node-power` worker. */
import { nooutTexts } from '../../src/cluster/ceph/noout.ts'
import { lossErrors } from '../../src/cluster/ceph/texts.ts'
import { nodeGuardTexts } from '../../src/cluster/nodes/guard/texts.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      tasks: nodeGuardTexts.en.steps.tasks,
      predict: 'Predict the impact',
      noout: nooutTexts.en.noout,
      replicate: nodeGuardTexts.en.steps.replicate,
      act: 'Send the command',
      down: 'Wait until it is off',
      release: nodeGuardTexts.en.steps.release,
      recovered: 'Wait until HA has recovered its guests on other nodes',
      back: 'Wait until it is back in the cluster',
      redundancy: nooutTexts.en.redundancy,
    },
    done: 'Node {node}: {now}',
    strings: {
      off: 'off, confirmed by its BMC',
      left: 'offline, and no longer answers',
      stillOn: 'offline, but still on',
      checkConsole: '{node} may still run guests. Check its console before you cut its power.',
      recoveryUnknown: 'It is unknown whether HA has recovered {name}: {reason}',
      offAlone: 'no longer answers',
      back: 'rebooted, {votes} of {expected} votes present',
      wake: 'To power it on: node wake {node}',
      notRecovered: 'HA has not recovered {name} on another node. See: why {guest}',
    },
    errors: {
      'booted-since': {
        says: 'Node {node} has booted again since this shutdown was ordered. No other command was sent.',
        hint: 'node shutdown {node}',
      },
      ...lossErrors.en,
      ...nodeGuardTexts.en.errors,
      'still-up': { says: 'Node {node} is still running one hour after the command.', hint: 'node list' },
      'not-back': { says: 'Node {node} went down and has not come back.', hint: 'node wake {node}' },
    },
  },
  es: {
    steps: {
      tasks: nodeGuardTexts.es.steps.tasks,
      predict: 'Prever el impacto',
      noout: nooutTexts.es.noout,
      replicate: nodeGuardTexts.es.steps.replicate,
      act: 'Enviar la orden',
      down: 'Esperar a que se apague',
      release: nodeGuardTexts.es.steps.release,
      recovered: 'Esperar a que HA recupere sus guests en otros nodos',
      back: 'Esperar a que vuelva al clúster',
      redundancy: nooutTexts.es.redundancy,
    },
    done: 'Nodo {node}: {now}',
    strings: {
      off: 'apagado, confirmado por su BMC',
      left: 'fuera de línea, y ya no responde',
      stillOn: 'fuera de línea, pero sigue encendido',
      checkConsole: 'Puede que {node} aún ejecute guests. Revisa su consola antes de cortarle la energía.',
      recoveryUnknown: 'No se sabe si HA recuperó {name}: {reason}',
      offAlone: 'ya no responde',
      back: 'reiniciado, {votes} de {expected} votos presentes',
      wake: 'Para encenderlo: node wake {node}',
      notRecovered: 'HA no ha recuperado {name} en otro nodo. Mira: why {guest}',
    },
    errors: {
      'booted-since': 'El nodo {node} arrancó otra vez desde que se pidió apagarlo. No se envió otra orden.',
      ...lossErrors.es,
      ...nodeGuardTexts.es.errors,
      'still-up': 'El nodo {node} sigue encendido una hora después de la orden.',
      'not-back': 'El nodo {node} se apagó y no ha vuelto.',
    },
  },
})
