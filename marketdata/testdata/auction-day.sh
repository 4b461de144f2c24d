#!/bin/sh
# Takes the instrument XYZ3 of a running demo through a day: three auctions, a volatility call, and
# a cancelled and a corrected trade. Orders stay in its book.
# Usage: auction-day.sh PROGRAM DIRECTORY
set -eu
program=$1 dir=$2
admin() { "$program" admin "$@" --dir "$dir"; }
# orders enters orders, and leaves the leader time for an indication.
orders() { printf '%s\n' "$@" quit | "$program" client --dir "$dir" --sender CLIENT3; sleep 1.3; }
# trade gives the match number of the trade of so many shares.
trade() { admin trade list --symbol XYZ3 | awk -v shares="$1" '{ for (i = 2; i <= NF; i++) if ($i == shares) { print $1; exit } }'; }

admin instrument change XYZ3 --dynamic-corridor 2% --call-seconds 600 --yes
admin phase XYZ3 closed
admin phase XYZ3 call
orders 'buy XYZ3 500@10.03' 'sell XYZ3 110@10.00' 'sell XYZ3 190@10.01' 'buy XYZ3 70@9.90 gtc' 'sell XYZ3 80@10.90 gtc'
admin phase XYZ3 continuous
orders 'sell XYZ3 200@10.02' 'sell XYZ3 25@10.50' 'buy XYZ3 60@10.50'
admin phase XYZ3 continuous
admin trade cancel "$(trade 190)"
admin trade correct "$(trade 200)" --price 10.02
admin phase XYZ3 call
orders 'sell XYZ3 15@10.45'
admin phase XYZ3 closed
