/** The texts, phrases and examples of `node renew-certificate`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: "Renew the ACME (Let's Encrypt) certificate of a node",
    act: 'Renew a certificate',
    aliases: [],
    args: { node: 'The node' },
    strings: {
      title: 'Renew the certificate of {node}',
      pinned: 'Its fingerprint changes. If quorum.yaml or another client pins it, enter the new one there.',
      click: 'Select node {node}, then System → Certificates, and click "Order Certificates Now"',
    },
    errors: {
      'no-acme': {
        says: '{node} has no ACME certificate.',
        hint: "pvecm updatecerts --force   # on {node}, renews the cluster's own certificate",
      },
    },
  },
  es: {
    summary: "Renovar el certificado ACME (Let's Encrypt) de un nodo",
    act: 'Renovar un certificado',
    aliases: ['renovar-certificado'],
    args: { node: 'El nodo' },
    strings: {
      title: 'Renovar el certificado de {node}',
      pinned: 'Su huella cambia. Si quorum.yaml u otro cliente la tiene fijada, pon allí la nueva.',
      click: 'Selecciona el nodo {node}, luego Sistema → Certificados, y haz clic en «Ordenar certificados ahora»',
    },
    errors: {
      'no-acme': {
        says: '{node} no tiene un certificado ACME.',
        hint: 'pvecm updatecerts --force   # en {node}, renueva el certificado propio del clúster',
      },
    },
  },
})

export const phrases: Phrases = {
  en: ['renew the certificate (|of {node})'],
  es: ['renovar el certificado de {node}'],
}

export const examples: Example[] = [
  { input: 'node renew-certificate pve2', plans: 'certificate-renew' },
  { input: 'node renew-certificate pve1', refuses: 'no-acme' },
]
