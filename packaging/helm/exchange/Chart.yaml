apiVersion: v2
name: exchange
description: A replicated order-matching exchange with FIX, OUCH, ITCH, WebSocket and REST
type: application
version: 2.1.0
appVersion: "2.1.0"
kubeVersion: ">=1.27.0-0"
