// A FIX client built on QuickFIX (C++). It enters orders until its standard input ends. It then
// waits for the outstanding answers, and prints two lines of JSON: its result, and the trade id of
// each fill. It answers each line of its input with its progress. After the line "stop", it enters
// no more orders.
#include "initiator.h"

#include <quickfix/Application.h>
#include <quickfix/FileStore.h>
#include <quickfix/Log.h>
#include <quickfix/Session.h>
#include <quickfix/SessionSettings.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <ctime>
#include <iostream>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

namespace {

struct Options {
  std::string settings, username, password, symbol = "XYZ2";
  int window = 50, every_us = 2000, patience_s = 60;
};

// kResting is the ClOrdID of the first order. Its price is below all others, so it stays in the
// book, unless cancel on disconnect removes it because the client reconnects too late.
const char kResting[] = "qfc-1";

// Client is the application side of one session.
class Client : public FIX::Application {
 public:
  explicit Client(const Options& o) : options_(o) {}

  void onCreate(const FIX::SessionID& id) override { session_ = id; }
  void onLogon(const FIX::SessionID&) override {
    std::lock_guard<std::mutex> lock(mutex_);
    up_ = true;
    logons_++;
  }
  void onLogout(const FIX::SessionID&) override {
    std::lock_guard<std::mutex> lock(mutex_);
    up_ = false;
  }
  void toAdmin(FIX::Message& m, const FIX::SessionID&) override {
    const std::string kind = m.getHeader().getField(35);
    if (kind == "A" && !options_.username.empty()) {
      m.setField(553, options_.username);
      m.setField(554, options_.password);
    }
    if (kind == "5") Logout(m);
  }
  void toApp(FIX::Message&, const FIX::SessionID&) throw(FIX::DoNotSend) override {}
  void fromAdmin(const FIX::Message& m, const FIX::SessionID&) throw(FIX::FieldNotFound, FIX::IncorrectDataFormat, FIX::IncorrectTagValue,
                                                                      FIX::RejectLogon) override {
    const std::string kind = m.getHeader().getField(35);
    if (kind == "5") Logout(m);
    const int first = std::stoi(m.getHeader().getField(34));
    const int next = kind == "4" && m.isSetField(36) ? std::stoi(m.getField(36)) : first + 1;
    std::lock_guard<std::mutex> lock(mutex_);
    for (int n = first; n < next; n++) Number(n, "session message or gap fill");
  }
  void fromApp(const FIX::Message& m, const FIX::SessionID&) throw(FIX::FieldNotFound, FIX::IncorrectDataFormat, FIX::IncorrectTagValue,
                                                                    FIX::UnsupportedMessageType) override {
    const std::string kind = m.getHeader().getField(35), exec = m.isSetField(17) ? m.getField(17) : "";
    std::lock_guard<std::mutex> lock(mutex_);
    Number(std::stoi(m.getHeader().getField(34)), kind + " " + exec);
    if (kind != "8") return;
    NoteReport();
    const std::string id = m.getField(11), type = m.getField(150);
    if (!execs_.insert(exec).second) doubled_.push_back("ExecID " + exec);
    if (type == "0") new_++;
    else if (type == "8") rejected_++;
    else {
      if (type == "F") fills_[exec] = m.getField(527);
      if (id == kResting && (type == "4" || type == "C")) cancelled_.push_back(id);
      return;
    }
    if (!done_.insert(id).second) doubled_.push_back("ClOrdID " + id);
    open_.erase(id);
  }

  // Enter sends one order, if the session is logged on and not too many orders are unanswered.
  void Enter() {
    int n;
    std::string id;
    {
      std::lock_guard<std::mutex> lock(mutex_);
      if (!up_ || stopped_ || static_cast<int>(open_.size()) >= options_.window) return;
      n = ++sent_;
      id = "qfc-" + std::to_string(n);
      open_.insert(id);
    }
    FIX::Message m;
    m.getHeader().setField(35, "D");
    m.setField(11, id);
    m.setField(21, "1");
    m.setField(38, "10");
    m.setField(40, "2");
    const bool resting = id == kResting;
    // Buys rest, and the sells between them take them away, so that the book stays small.
    const bool buys = resting || n % 2 == 0;
    m.setField(44, resting ? "9.50" : "10.00");
    m.setField(54, buys ? "1" : "2");
    m.setField(55, options_.symbol);
    m.setField(59, resting ? "1" : buys ? "0" : "3");
    m.setField(60, Now());
    FIX::Session::sendToTarget(m, session_);
  }

  int Unanswered() {
    std::lock_guard<std::mutex> lock(mutex_);
    return static_cast<int>(open_.size());
  }

  // Obey prints the client's progress for a line of its input. It prints with one call, because the
  // engine also prints lines during a TLS handshake.
  void Obey(const std::string& line) {
    std::lock_guard<std::mutex> lock(mutex_);
    stopped_ = stopped_ || line == "stop";
    std::printf("{\"sent\":%d,\"answered\":%zu,\"fills\":%zu,\"logons\":%d}\n", sent_, done_.size(), fills_.size(), logons_);
    std::fflush(stdout);
  }

  void Say() {
    std::lock_guard<std::mutex> lock(mutex_);
    std::cout << "{\"engine\":\"quickfix\",\"sent\":" << sent_ << ",\"new\":" << new_ << ",\"rejected\":" << rejected_ << ",\"logons\":" << logons_
              << ",\"unanswered\":" << List(std::vector<std::string>(open_.begin(), open_.end())) << ",\"doubled\":" << List(doubled_)
              << ",\"too_low\":" << List(too_low_) << ",\"holes\":" << List(Holes()) << ",\"reused\":" << List(reused_)
              << ",\"cancelled\":" << List(cancelled_) << ",\"outage_p50_ms\":" << Outage(0.5) << ",\"outage_max_ms\":" << Outage(1) << "}" << std::endl;
    std::string fills;
    for (const auto& fill : fills_) fills += (fills.empty() ? "\"" : ",\"") + fill.first + "\":" + fill.second;
    std::cout << "{" << fills << "}" << std::endl;
  }

 private:
  // NoteReport measures outages. An outage lasts from the last report on one connection to the
  // first report on the next.
  void NoteReport() {
    const auto now = std::chrono::steady_clock::now();
    if (reported_in_ != 0 && reported_in_ != logons_) outages_.push_back(std::chrono::duration<double, std::milli>(now - reported_).count());
    reported_ = now;
    reported_in_ = logons_;
  }

  // Outage returns a quantile of the outages in ms. A part of 0.5 gives the median, and 1 the
  // maximum.
  double Outage(double part) {
    std::sort(outages_.begin(), outages_.end());
    return outages_.empty() ? 0 : outages_[static_cast<size_t>(part * (outages_.size() - 1))];
  }

  // Number records the content that arrived under a sequence number, and notes a conflict with
  // earlier content.
  void Number(int n, const std::string& content) {
    const auto put = numbers_.insert({n, content});
    if (!put.second && put.first->second != content) reused_.push_back(std::to_string(n) + ": " + put.first->second + ", then " + content);
  }

  // Holes returns the sequence numbers below the highest one that never arrived.
  std::vector<std::string> Holes() const {
    std::vector<std::string> list;
    int next = 1;
    for (const auto& one : numbers_) {
      for (; next < one.first; next++) list.push_back(std::to_string(next));
      next = one.first + 1;
    }
    return list;
  }

  // Logout records a Logout from either side that says "too low", which means that a sequence
  // number was used twice.
  void Logout(const FIX::Message& m) {
    if (!m.isSetField(58)) return;
    const std::string text = m.getField(58);
    if (text.find("too low") == std::string::npos) return;
    std::lock_guard<std::mutex> lock(mutex_);
    too_low_.push_back(text);
  }

  static std::string Now() {
    const std::time_t now = std::time(nullptr);
    std::tm utc;
    gmtime_r(&now, &utc);
    char text[32];
    std::strftime(text, sizeof text, "%Y%m%d-%H:%M:%S", &utc);
    return text;
  }

  static std::string List(const std::vector<std::string>& all) {
    std::string text = "[";
    for (size_t i = 0; i < all.size(); i++) text += (i ? ",\"" : "\"") + all[i] + "\"";
    return text + "]";
  }

  const Options options_;
  FIX::SessionID session_;
  std::mutex mutex_;
  bool up_ = false, stopped_ = false;
  int sent_ = 0, new_ = 0, rejected_ = 0, logons_ = 0;
  int reported_in_ = 0; // the value of logons_ when the last report arrived
  std::chrono::steady_clock::time_point reported_;
  std::vector<double> outages_;
  std::set<std::string> open_, done_, execs_;
  std::map<std::string, std::string> fills_; // the trade id of each ExecID
  std::map<int, std::string> numbers_;
  std::vector<std::string> doubled_, too_low_, reused_, cancelled_;
};

}  // namespace

int main(int argc, char** argv) {
  Options o;
  std::map<std::string, std::string*> texts = {{"--settings", &o.settings}, {"--username", &o.username},
    {"--password", &o.password}, {"--symbol", &o.symbol}};
  for (int i = 1; i + 1 < argc; i += 2) {
    const auto known = texts.find(argv[i]);
    if (known == texts.end()) {
      std::cerr << "quickfix client: unknown flag " << argv[i] << std::endl;
      return 2;
    }
    *known->second = argv[i + 1];
  }
  try {
    FIX::SessionSettings settings(o.settings);
    Client client(o);
    FIX::FileStoreFactory stores(settings);
    const auto initiator = NewInitiator(client, stores, settings);
    initiator->start();
    std::atomic<bool> over(false);
    std::thread input([&over, &client] {
      for (std::string line; std::getline(std::cin, line);) client.Obey(line);
      over = true;
    });
    while (!over) {
      client.Enter();
      std::this_thread::sleep_for(std::chrono::microseconds(o.every_us));
    }
    input.join();
    for (int i = 0; i < o.patience_s * 100 && client.Unanswered() > 0; i++) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    initiator->stop();
    client.Say();
  } catch (const std::exception& e) {
    std::cerr << "quickfix client: " << e.what() << std::endl;
    return 1;
  }
}
