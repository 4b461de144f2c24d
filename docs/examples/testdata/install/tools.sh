# shellcheck shell=bash
# This part of run.sh runs drills, play, watch and top, while its client trades. By now the host
# 10.0.0.7 has joined, and the files of the two other hosts still list the host that was lost.

export TERM=xterm
joined_file=$(cd 10.0.0.7/etc/exchange && echo replica-*.toml)
joined=${joined_file//[^0-9]/}
file_of() { echo "/etc/exchange/replica-${1/7/$joined}.toml"; }
ports() { echo "10.0.0.1:${1}1,10.0.0.2:${1}2,10.0.0.7:$1$joined"; }
admin() { ssh root@10.0.0.2 exchange admin "$@" -c "$(file_of 2)"; }

# restarting HOST COMMAND... runs a command, and meanwhile starts the host's replica whenever it has
# ended, as systemd does. It counts these starts in the variable restarts.
restarting() {
  local host=10.0.0.$1 unit=exchange@${1/7/$joined} command
  "${@:2}" &
  command=$!
  restarts=0
  while kill -0 $command 2> /dev/null; do
    if ! kill -0 "$(cat "$host/run/$unit.pid")" 2> /dev/null; then
      # shellcheck disable=SC2029 # this shell knows the unit
      ssh "root@$host" systemctl start "$unit"
      restarts=$((restarts + 1))
    fi
    sleep 0.1
  done
  wait $command
}

# showing TEXT COMMAND runs a shell command on a terminal, and presses Ctrl-C when it shows a text.
showing() {
  : > screen
  {
    until grep -qE "$1|^Script done" screen; do sleep 0.1; done
    printf '\003'
  } | script -qfec "stty rows 40 columns 120; $2" screen > /dev/null || true
  grep -qE "$1" screen || fail "$2 does not show $1: $(cat screen)"
}

echo "== drill as printed, on a host whose file is out of date, beside a funded customer"
admin participant change FIRM1 --without-cover # it trades on, beside the customer's dollars
admin participant add FIRM2
admin deposit FIRM2 USD 100000 --id wire-1
funded=$(admin session add CLIENT2 --participant FIRM2 --may-reset --generate-password |
  sed -n 's/^password, shown only now: //p')
# takes_from_drill offers the drill's best price again and again, until the file named drilled exists.
takes_from_drill() {
  until [ -e drilled ]; do
    echo 'buy DRILL 10@50.05 ioc' | EXCHANGE_PASSWORD=$funded exchange client --fix "$(ports 910)" \
      --sender CLIENT2 --tls-authority venue/authority.pem || true
    sleep 0.5
  done
}
takes_from_drill > customer 2>&1 &
customer=$!
printed_drill() { ssh root@10.0.0.1 bash -eux < "${steps:?}/drill"; }
restarting 1 printed_drill
touch drilled
wait $customer
[ "$restarts" -ge 1 ] || fail "leader-kill has killed no leader"
grep -qi 'rejected.*funds' customer || fail "the customer has not tried to trade with the drill: $(cat customer)"
admin balances | grep -E '^FIRM2 +USD +100000(\.0*)? ' || fail "the customer's dollars have changed: $(admin balances)"
report=10.0.0.1/var/log/drill-report/report
[ "$(grep -cE '^(handover|leader-kill|leader-stop) +1 +[1-9][0-9]* +0 .* pass$' $report.txt)" = 3 ] ||
  fail "the report is: $(cat $report.txt)"
grep -q 'running cluster' $report.html || fail "the page does not name the cluster"
still_trades

echo "== drill on the host that has joined"
scp 10.0.0.1/etc/exchange/drill.password root@10.0.0.7:drill.password
restarting 7 ssh root@10.0.0.7 exchange drill run leader-kill follower-kill --runs 1 --rate 200 \
  --cluster "$(file_of 7)" --allow-production --symbol DRILL --sessions DRILL1,DRILL2 \
  --password-file drill.password --junit drill.xml
[ "$restarts" -ge 2 ] || fail "the drill has killed $restarts replicas"
grep -q 'failures="0"' 10.0.0.7/root/drill.xml || fail "the report is: $(cat 10.0.0.7/root/drill.xml)"
still_trades

echo "== play, from a host and from the operator's machine"
admin instrument add FLOW --tick 0.01 --lot 1
admin participant add FLOW --without-cover
flow=$(admin account add FLOW1 --participant FLOW --generate-password | sed -n 's/^password, shown only now: //p')
printf 'time,action,id,side,quantity,price\n09:30:00,add,1,buy,77,12.34\n' > flow.csv
ssh root@10.0.0.7 "EXCHANGE_PASSWORD=$flow" exchange play - --symbol FLOW --username FLOW1 -c "$(file_of 7)" < flow.csv
EXCHANGE_PASSWORD=$flow exchange play flow.csv --symbol FLOW --username FLOW1 --ouch "$(ports 911)" \
  --http "https://10.0.0.7:925$joined" --tls-authority venue/authority.pem

echo "== watch and top begin from a snapshot"
trust="--tls-authority venue/authority.pem"
showing "orders rest in all books" "ssh root@10.0.0.2 exchange watch FLOW --plain --from-snapshot -c $(file_of 2)"
showing "feed from 10.0.0..:922" "ssh root@10.0.0.2 exchange watch FLOW --plain -c $(file_of 2)"
! grep 127.0.0.1 screen || fail "watch has tried a loopback port"
showing "12\.34" "exchange watch FLOW --feed $(ports 922) --glimpse 10.0.0.7:924$joined $trust"
showing "ABC +trading" "ssh root@10.0.0.7 TERM=xterm NO_COLOR=1 exchange top -c $(file_of 7)"
operator=$(admin operator add ann --role viewer --generate-password | sed -n 's/^password, shown only now: //p')
top="EXCHANGE_PASSWORD=$operator exchange top FLOW --http https://10.0.0.2:9192 --operator ann $trust"
showing "12\.34" "$top"
showing "the states of 3 replicas are equal" "$top"
