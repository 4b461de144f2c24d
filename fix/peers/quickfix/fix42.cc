// A standard FIX.4.2 client built on QuickFIX (C++), with the engine's own dictionary and default
// validation. Two sessions trade, replace orders and request their status, before and after a
// change of leader. When the leader is to be killed, the client prints "kill" and waits for a line
// of input. The exit status is 1 if an answer was wrong for FIX.4.2, or if a message was rejected.
#include <quickfix/Application.h>
#include <quickfix/FileStore.h>
#include <quickfix/Session.h>
#include <quickfix/SessionSettings.h>
#include <quickfix/SocketInitiator.h>

#include <chrono>
#include <condition_variable>
#include <ctime>
#include <iostream>
#include <list>
#include <map>
#include <mutex>
#include <set>
#include <sstream>
#include <string>

namespace {

const auto kPatience = std::chrono::seconds(30);

using Fields = std::map<int, std::string>;

class Client : public FIX::Application {
 public:
  void onCreate(const FIX::SessionID&) override {}
  void onLogon(const FIX::SessionID& id) override {
    std::lock_guard<std::mutex> lock(mutex_);
    up_.insert(id.getSenderCompID().getValue());
    logons_++;
    changed_.notify_all();
  }
  void onLogout(const FIX::SessionID& id) override {
    std::lock_guard<std::mutex> lock(mutex_);
    up_.erase(id.getSenderCompID().getValue());
    changed_.notify_all();
  }
  void toAdmin(FIX::Message& m, const FIX::SessionID&) override { Refused(m, "3"); }
  void toApp(FIX::Message& m, const FIX::SessionID&) throw(FIX::DoNotSend) override { Refused(m, "j"); }
  void fromAdmin(const FIX::Message& m, const FIX::SessionID&) throw(FIX::FieldNotFound, FIX::IncorrectDataFormat, FIX::IncorrectTagValue,
                                                                      FIX::RejectLogon) override {
    if (m.getHeader().getField(35) == "3") Fault("the exchange rejected: " + m.toString());
  }
  void fromApp(const FIX::Message& m, const FIX::SessionID& id) throw(FIX::FieldNotFound, FIX::IncorrectDataFormat, FIX::IncorrectTagValue,
                                                                       FIX::UnsupportedMessageType) override {
    std::lock_guard<std::mutex> lock(mutex_);
    received_[id.getSenderCompID().getValue()].push_back(m);
    messages_++;
    changed_.notify_all();
  }

  // Send waits until the session is logged on, and then sends a message.
  void Send(const std::string& sender, const std::string& kind, const Fields& fields) {
    {
      std::unique_lock<std::mutex> lock(mutex_);
      if (!changed_.wait_for(lock, kPatience, [&] { return up_.count(sender) > 0; })) faults_.push_back(sender + " is not logged on");
    }
    FIX::Message m;
    m.getHeader().setField(35, kind);
    for (const auto& f : fields) m.setField(f.first, f.second);
    if (kind != "H") m.setField(60, Now());
    FIX::Session::sendToTarget(m, FIX::SessionID("FIX.4.2", sender, "EXCHANGE"));
  }

  // RequestPrices sends a MarketDataRequest for a symbol. Send cannot do that, because the request
  // has repeating groups.
  void RequestPrices(const std::string& sender, const std::string& symbol) {
    FIX::Message m;
    m.getHeader().setField(35, "V");
    m.setField(262, "prices");
    m.setField(263, "0");
    m.setField(264, "0");
    for (const char* type : {"0", "1"}) {
      FIX::Group entry(267, 269);
      entry.setField(269, type);
      m.addGroup(entry);
    }
    FIX::Group related(146, 55);
    related.setField(55, symbol);
    m.addGroup(related);
    FIX::Session::sendToTarget(m, FIX::SessionID("FIX.4.2", sender, "EXCHANGE"));
  }

  // Expect waits for the session's next message, and checks that it has the given fields. An empty
  // value means that the message must not have the field.
  void Expect(const std::string& what, const std::string& sender, const std::string& kind, const Fields& fields) {
    std::unique_lock<std::mutex> lock(mutex_);
    auto& queue = received_[sender];
    if (!changed_.wait_for(lock, kPatience, [&] { return !queue.empty(); })) {
      faults_.push_back(what + ": no answer");
      return;
    }
    const FIX::Message m = queue.front();
    queue.pop_front();
    bool good = m.getHeader().getField(35) == kind;
    for (const auto& f : fields) good = good && (m.isSetField(f.first) ? m.getField(f.first) : "") == f.second;
    if (!good) faults_.push_back(what + ": " + m.toString());
  }

  void Fault(const std::string& text) {
    std::lock_guard<std::mutex> lock(mutex_);
    faults_.push_back(text);
  }

  int Say() {
    std::lock_guard<std::mutex> lock(mutex_);
    for (std::string f : faults_) {
      for (char& c : f) c = c == '\001' ? '|' : c;
      std::cout << "fault: " << f << std::endl;
    }
    std::cout << messages_ << " messages, " << logons_ << " logons, " << faults_.size() << " faults" << std::endl;
    return faults_.empty() ? 0 : 1;
  }

 private:
  void Refused(const FIX::Message& m, const std::string& kind) {
    if (m.getHeader().getField(35) == kind) Fault("the client rejected: " + m.toString());
  }

  static std::string Now() {
    const std::time_t now = std::time(nullptr);
    std::tm utc;
    gmtime_r(&now, &utc);
    char text[32];
    std::strftime(text, sizeof text, "%Y%m%d-%H:%M:%S", &utc);
    return text;
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::set<std::string> up_;
  std::map<std::string, std::list<FIX::Message>> received_;
  std::list<std::string> faults_;
  int messages_ = 0, logons_ = 0;
};

Fields Order(const std::string& id, const std::string& side, const std::string& quantity) {
  return {{1, "ACC-1"}, {11, id}, {21, "1"}, {38, quantity}, {40, "2"}, {44, "10.00"}, {54, side}, {55, "ABC"}, {59, "0"}};
}

Fields Request(const std::string& id, const std::string& order) { return {{11, id}, {38, "10"}, {41, order}, {54, "1"}, {55, "ABC"}}; }

Fields Status(const std::string& id) { return {{11, id}, {54, "1"}, {55, "ABC"}}; }

void Play(Client& c) {
  c.Send("BUYER", "D", Order("b1", "1", "10"));
  c.Expect("new", "BUYER", "8", {{1, "ACC-1"}, {14, "0"}, {20, "0"}, {39, "0"}, {150, "0"}, {151, "10"}});
  c.Send("SELLER", "D", Order("s1", "2", "4"));
  c.Expect("new", "SELLER", "8", {{39, "0"}, {150, "0"}, {151, "4"}});
  c.Expect("fill", "SELLER", "8", {{14, "4"}, {39, "2"}, {150, "2"}, {151, "0"}, {527, ""}});
  c.Expect("partial fill", "BUYER", "8", {{1, "ACC-1"}, {14, "4"}, {39, "1"}, {150, "1"}, {151, "6"}, {527, ""}});
  Fields replace = Order("b2", "1", "12");
  replace[41] = "b1";
  c.Send("BUYER", "G", replace);
  c.Expect("replaced, partially filled", "BUYER", "8", {{11, "b2"}, {14, "4"}, {38, "12"}, {39, "1"}, {41, "b1"}, {150, "5"}, {151, "8"}});
  c.Send("BUYER", "H", Status("b2"));
  c.Expect("status", "BUYER", "8", {{1, "ACC-1"}, {14, "4"}, {17, "0"}, {20, "3"}, {39, "1"}, {150, "1"}, {151, "8"}});

  std::cout << "kill" << std::endl;
  std::string line;
  std::getline(std::cin, line);

  c.Send("BUYER", "H", Status("b1"));
  c.Expect("status by the id from before, at the next leader", "BUYER", "8", {{14, "4"}, {20, "3"}, {39, "1"}, {151, "8"}});
  c.Send("SELLER", "D", Order("s2", "2", "8"));
  c.Expect("new", "SELLER", "8", {{39, "0"}, {150, "0"}});
  c.Expect("fill", "SELLER", "8", {{39, "2"}, {150, "2"}});
  c.Expect("filled", "BUYER", "8", {{1, "ACC-1"}, {14, "12"}, {39, "2"}, {150, "2"}, {151, "0"}});
  c.Send("BUYER", "F", Request("b3", "b2"));
  c.Expect("cancel of a filled order", "BUYER", "9", {{39, "2"}, {102, "0"}, {434, "1"}});
  c.Send("BUYER", "H", Status("b2"));
  c.Expect("status of a filled order", "BUYER", "8", {{14, "12"}, {20, "3"}, {39, "2"}, {151, "0"}});
  c.Send("BUYER", "D", Order("b4", "1", "10"));
  c.Expect("new", "BUYER", "8", {{39, "0"}, {150, "0"}});
  c.RequestPrices("SELLER", "ABC");
  c.Expect("prices", "SELLER", "W", {{55, "ABC"}, {262, "prices"}});
  replace = Order("b5", "1", "12");
  replace[41] = "b4";
  c.Send("BUYER", "G", replace);
  c.Expect("replaced", "BUYER", "8", {{39, "5"}, {150, "5"}, {151, "12"}});
  c.Send("BUYER", "F", Request("b6", "b5"));
  c.Expect("cancelled", "BUYER", "8", {{39, "4"}, {150, "4"}, {151, "0"}});
  c.Send("BUYER", "D", {{11, "b7"}, {21, "1"}, {38, "10"}, {40, "2"}, {44, "10.00"}, {54, "1"}, {55, "NONE"}});
  c.Expect("refused", "BUYER", "8", {{39, "8"}, {103, "1"}, {150, "8"}});
}

// Settings returns the contents of QuickFIX's settings file. It leaves all of the engine's default
// checks on.
std::string Settings(const std::string& addresses, const std::string& store, const std::string& dictionary) {
  std::ostringstream s;
  s << "[DEFAULT]\nConnectionType=initiator\nReconnectInterval=1\nHeartBtInt=5\nFileStorePath=" << store << "\nStartTime=00:00:00\nEndTime=00:00:00\nUseDataDictionary=Y\n"
    << "DataDictionary=" << dictionary << "\nBeginString=FIX.4.2\nTargetCompID=EXCHANGE\n";
  std::istringstream list(addresses);
  std::string address;
  for (int i = 0; std::getline(list, address, ','); i++) {
    const size_t colon = address.rfind(':');
    const std::string suffix = i ? std::to_string(i) : "";
    s << "SocketConnectHost" << suffix << "=" << address.substr(0, colon) << "\nSocketConnectPort" << suffix << "=" << address.substr(colon + 1) << "\n";
  }
  s << "[SESSION]\nSenderCompID=BUYER\n[SESSION]\nSenderCompID=SELLER\n";
  return s.str();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) {
    std::cerr << "usage: fix42 ADDRESSES STORE DICTIONARY" << std::endl;
    return 2;
  }
  try {
    std::istringstream text(Settings(argv[1], argv[2], argv[3]));
    FIX::SessionSettings settings(text);
    Client client;
    FIX::FileStoreFactory stores(settings);
    FIX::SocketInitiator initiator(client, stores, settings);
    initiator.start();
    Play(client);
    initiator.stop();
    return client.Say();
  } catch (const std::exception& e) {
    std::cerr << "fix42: " << e.what() << std::endl;
    return 2;
  }
}
